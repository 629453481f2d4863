using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;

namespace Pawl.Client;

/// <summary>What the options, and the files that they name, held at one time.</summary>
internal sealed record Credentials(AuthenticationHeaderValue? Login, Credentials.Pem Files,
    SslClientAuthenticationOptions Tls)
{
    public static Credentials Read(PawlClientOptions options)
    {
        object?[] logins = [options.Token, options.TokenFile, options.Credential, options.PasswordFile];
        if (logins.Count(login => login is not null) > 1)
            throw new ArgumentException("Set only one of Token, TokenFile, Credential and PasswordFile.");
        if (options.User is null != options.PasswordFile is null)
            throw new ArgumentException("Set User together with PasswordFile.");
        if (options.CertificateFile is null != options.KeyFile is null
            || options is { Certificate: not null, CertificateFile: not null })
            throw new ArgumentException("Set either Certificate, or CertificateFile together with KeyFile.");
        var files = ReadPem(options);
        return new(ReadLogin(options), files, MakeTls(options, files));
    }

    /// <summary>A file that is being replaced may be missing or incomplete. Its previous content then stays.</summary>
    public Credentials Reload(PawlClientOptions options)
    {
        var next = OrPrevious(this, () => this with { Login = ReadLogin(options) });
        return OrPrevious(next, () => ReadPem(options) is var files && files != Files
            ? next with { Files = files, Tls = MakeTls(options, files) }
            : next);
    }

    /// <summary>Refuses an endpoint to which the login would travel in the clear.</summary>
    public void CheckDestination(PawlClientOptions options, Uri endpoint)
    {
        if (Login is null || endpoint.Scheme == "https" || options.Insecure
            || Environment.GetEnvironmentVariable("PAWL_INSECURE") == "1") return;
        var proxy = options.Proxy is { } given && !given.IsBypassed(endpoint) ? given.GetProxy(endpoint) : null;
        foreach (var host in new[] { endpoint.Host, (proxy ?? endpoint).Host })
        {
            // Other names are not looked up, because their addresses can change.
            if (host == "localhost" || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address)))
                continue;
            throw new ArgumentException($"The password or token would go to {host} in the clear: use TLS, or on a "
                + "trusted network set Insecure (or PAWL_INSECURE=1).");
        }
    }

    private static Credentials OrPrevious(Credentials previous, Func<Credentials> read)
    {
        try
        {
            return read();
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException
            or CryptographicException)
        {
            return previous;
        }
    }

    private static string? ReadFile(string? path) => path is null
        ? null
        : File.ReadAllText(path).TrimEnd('\r', '\n') is { Length: > 0 } content
            ? content
            : throw new ArgumentException($"{path} is empty.");

    private static AuthenticationHeaderValue? ReadLogin(PawlClientOptions options)
    {
        if ((options.Token ?? ReadFile(options.TokenFile))?.Trim() is { } token)
            return token.All(letter => letter is >= ' ' and <= '~')
                ? new("Bearer", token)
                : throw new ArgumentException("The token must be printable ASCII.");
        if ((options.Credential?.UserName ?? options.User) is not { } user) return null;
        var password = options.Credential?.Password ?? ReadFile(options.PasswordFile);
        return new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{user}:{password}")));
    }

    private static Pem ReadPem(PawlClientOptions options) =>
        new(ReadFile(options.CaFile), ReadFile(options.CertificateFile), ReadFile(options.KeyFile));

    private static SslClientAuthenticationOptions MakeTls(PawlClientOptions options, Pem files)
    {
        var tls = new SslClientAuthenticationOptions();
        if (options.Certificate is { } certificate)
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true);
        if (files.Certificate is not null)
        {
            var chain = new X509Certificate2Collection();
            chain.ImportFromPem(files.Certificate);
            tls.ClientCertificateContext = SslStreamCertificateContext.Create(
                X509Certificate2.CreateFromPem(files.Certificate, files.Key), chain, offline: true);
        }
        if (files.Ca is null) return tls;
        tls.CertificateChainPolicy = new()
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        var roots = tls.CertificateChainPolicy.CustomTrustStore;
        roots.ImportFromPem(files.Ca);
        return roots.Count > 0 ? tls : throw new ArgumentException($"{options.CaFile} contains no PEM certificate.");
    }

    internal sealed record Pem(string? Ca, string? Certificate, string? Key);
}
