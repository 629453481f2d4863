package pawl

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"
	"unicode"
)

// credentials are what the configured files held at one time. Two are equal if the contents were.
type credentials struct {
	authorization string
	tlsFiles      tlsFiles
	template      *http.Transport // With tlsFiles. Each node has a clone.
}

type tlsFiles struct{ ca, cert, key string }

// load reads the files. The login and the TLS settings each keep their previous value if they are unusable.
func (c *credentials) load(config *Config) error {
	loginErr := c.loadLogin(config)
	if err := c.loadTLS(config); err != nil {
		return err
	}
	return loginErr
}

func (c *credentials) loadLogin(config *Config) error {
	// At most one of the four is set.
	secret, path := config.Password+config.Token, config.PasswordFile+config.TokenFile
	if err := readFile(path, &secret); err != nil {
		return err
	}
	switch token := strings.TrimSpace(secret); {
	case config.User != "":
		c.authorization = "Basic " + base64.StdEncoding.EncodeToString([]byte(config.User+":"+secret))
	case strings.IndexFunc(token, unicode.IsControl) >= 0:
		return errors.New("the token contains a control character")
	case secret != "":
		c.authorization = "Bearer " + token
	}
	return nil
}

func (c *credentials) loadTLS(config *Config) error {
	var files tlsFiles
	paths := map[*string]string{&files.ca: config.CAFile, &files.cert: config.CertFile, &files.key: config.KeyFile}
	for content, path := range paths {
		if err := readFile(path, content); err != nil {
			return err
		}
	}
	if c.template != nil && files == c.tlsFiles {
		return nil
	}
	transport, err := newTransport(config, files)
	if err != nil {
		return err
	}
	c.tlsFiles, c.template = files, transport
	return nil
}

// readFile drops a byte order mark and the trailing line break. It does nothing without a path.
func readFile(path string, content *string) error {
	if path == "" {
		return nil
	}
	data, err := os.ReadFile(path)
	*content = strings.TrimRight(strings.TrimPrefix(string(data), "\ufeff"), "\r\n")
	if err == nil && *content == "" {
		return fmt.Errorf("%s is empty", path)
	}
	return err
}

func newTransport(config *Config, files tlsFiles) (*http.Transport, error) {
	settings := &tls.Config{}
	if config.TLS != nil {
		settings = config.TLS.Clone()
		settings.NextProtos = nil
	}
	if files.ca != "" {
		settings.RootCAs = x509.NewCertPool()
		if !settings.RootCAs.AppendCertsFromPEM([]byte(files.ca)) {
			return nil, fmt.Errorf("%s contains no PEM certificate", config.CAFile)
		}
	}
	if files.cert != "" {
		pair, err := tls.X509KeyPair([]byte(files.cert), []byte(files.key))
		if err != nil {
			return nil, fmt.Errorf("%s and %s: %w", config.CertFile, config.KeyFile, err)
		}
		settings.Certificates, settings.GetClientCertificate = []tls.Certificate{pair}, nil
	}
	// net/http can continue to connect after the attempt has ended.
	connectTimeout := attemptGrowthMax * config.AttemptTimeout
	transport := &http.Transport{
		DialContext:         (&net.Dialer{Timeout: connectTimeout}).DialContext,
		TLSHandshakeTimeout: connectTimeout,
		TLSClientConfig:     settings,
		MaxIdleConnsPerHost: 2 * concurrentCallsMax,
		IdleConnTimeout:     time.Minute,
		DisableCompression:  true,
	}
	if config.Proxy != "" {
		proxy, ok := parseURL(config.Proxy)
		if !ok {
			return nil, errors.New("the proxy must be http://HOST:PORT or https://HOST:PORT")
		}
		transport.Proxy = http.ProxyURL(proxy)
	}
	return transport, nil
}
