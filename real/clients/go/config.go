package pawl

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
)

// Config holds the settings of a [Client]. Only Endpoints is required.
type Config struct {
	// Endpoints are the nodes' --rest addresses: HOST:PORT, http://HOST:PORT or https://HOST:PORT.
	Endpoints []string
	// OrderedEndpoints tries the endpoints in the given order. By default, each client shuffles them.
	OrderedEndpoints bool
	// Timeout limits a call whose context has no deadline, including its retries. The default is 10 s.
	Timeout time.Duration
	// AttemptTimeout is the time until a call leaves a silent node. The default is 2 s. A call doubles it, up to three
	// times, whenever all nodes were too slow.
	AttemptTimeout time.Duration

	// TLS turns TLS on. So does each of the files below, which replace the corresponding parts of this.
	TLS *tls.Config
	// CAFile, CertFile and KeyFile are PEM files: the trusted CAs, and a client certificate with its key.
	CAFile, CertFile, KeyFile string
	// User logs in with Password or with the content of PasswordFile.
	User, Password, PasswordFile string
	// Token, or the content of TokenFile, logs in without a user name.
	Token, TokenFile string
	// Insecure lets a password or token travel without TLS to other hosts than loopback. So does PAWL_INSECURE=1.
	Insecure bool

	// Proxy is the URL of an HTTP proxy. Environment variables such as http_proxy are ignored.
	Proxy string
	// Logger receives changes of the connection state, lost locks and clock corrections. By default nothing is logged.
	Logger Logger
	// OnStateChange is called whenever Connected changes, in order and on a goroutine of the client.
	OnStateChange func(State)
}

func (c *Config) applyDefaults() {
	if c.Timeout == 0 {
		c.Timeout = 10 * time.Second
	}
	if c.AttemptTimeout == 0 {
		c.AttemptTimeout = 2 * time.Second
	}
	if c.Logger == nil {
		c.Logger = PrintfLogger(func(string, ...any) {})
	}
}

func (c *Config) validate() error {
	secrets := 0
	for _, secret := range []string{c.Password, c.PasswordFile, c.Token, c.TokenFile} {
		if secret != "" {
			secrets++
		}
	}
	switch {
	case len(c.Endpoints) == 0:
		return errors.New("at least one endpoint is required")
	case c.Timeout < 0 || c.AttemptTimeout < 0:
		return errors.New("timeouts must not be negative")
	case secrets > 1:
		return errors.New("set only one of Password, PasswordFile, Token and TokenFile")
	case (c.User == "") != (c.Password == "" && c.PasswordFile == ""):
		return errors.New("set User together with Password or PasswordFile")
	case (c.CertFile == "") != (c.KeyFile == ""):
		return errors.New("set CertFile together with KeyFile")
	}
	return nil
}

// baseURLs does not quote an invalid endpoint, which may contain a password.
func (c *Config) baseURLs() ([]string, error) {
	scheme := "http"
	if c.TLS != nil || c.CAFile != "" || c.CertFile != "" {
		scheme = "https"
	}
	urls := make([]string, len(c.Endpoints))
	for i, endpoint := range c.Endpoints {
		if endpoint = strings.TrimSpace(endpoint); !strings.Contains(endpoint, "://") {
			endpoint = scheme + "://" + endpoint
		}
		parsed, ok := parseURL(endpoint)
		if !ok || parsed.User != nil {
			return nil, fmt.Errorf("Endpoints[%d] must be HOST:PORT, http://HOST:PORT or https://HOST:PORT", i)
		}
		if scheme == "https" && parsed.Scheme != scheme {
			return nil, fmt.Errorf("TLS is configured, but the endpoint %s does not use https", endpoint)
		}
		if err := c.checkDestination(parsed); err != nil {
			return nil, err
		}
		urls[i] = strings.TrimRight(parsed.String(), "/")
	}
	return urls, nil
}

// checkDestination refuses an endpoint to which the login would travel in the clear.
func (c *Config) checkDestination(endpoint *url.URL) error {
	hasLogin := c.Password+c.PasswordFile+c.Token+c.TokenFile != ""
	if !hasLogin || endpoint.Scheme == "https" || c.Insecure || os.Getenv("PAWL_INSECURE") == "1" {
		return nil
	}
	hosts := []string{endpoint.Hostname()}
	if proxy, ok := parseURL(c.Proxy); ok {
		hosts = append(hosts, proxy.Hostname())
	}
	for _, host := range hosts {
		// Other names are not looked up, because their addresses can change.
		if address, _ := netip.ParseAddr(host); host != "localhost" && !address.IsLoopback() {
			return fmt.Errorf("the password or token would go to %s in the clear: use TLS, or on a trusted network "+
				"set Insecure (or PAWL_INSECURE=1)", host)
		}
	}
	return nil
}

func parseURL(text string) (*url.URL, bool) {
	parsed, err := url.Parse(text)
	if err != nil || parsed.Hostname() == "" || strings.ContainsAny(text, "?#,") {
		return nil, false
	}
	_, err = strconv.ParseUint("0"+parsed.Port(), 10, 16)
	return parsed, err == nil && (parsed.Scheme == "http" || parsed.Scheme == "https")
}
