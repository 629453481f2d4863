package pawltest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
)

// This package cannot import the client, whose path depends on how the module was installed.
var httpClient = &http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: startTimeout}

// ExpireLease ends the lease of each holder of a lock, who learns of it at its next renewal or guarded write.
func (s *Server) ExpireLease(name string) {
	s.t.Helper()
	escaped := strings.ReplaceAll(url.QueryEscape(name), "+", "%20")
	var listing struct {
		Claims []struct {
			Lock   struct{ Name, Token string }
			InLine bool `json:"in_line"`
		}
	}
	// A name comes before all others that begin with it, and its holders before its waiters.
	err := s.call("GET", "locks?limit=1000&prefix="+escaped, &listing)
	isHeld := false
	for _, claim := range listing.Claims {
		if err == nil && claim.Lock.Name == name && !claim.InLine {
			isHeld = true
			err = s.call("POST", "locks/"+escaped+":release?token="+claim.Lock.Token, &struct{}{})
		}
	}
	if err != nil {
		s.t.Fatalf("pawltest: %v", err)
	}
	if !isHeld {
		s.t.Fatalf("pawltest: the lock %q is not held", name)
	}
}

// call accepts FENCED, since a lock may end by itself meanwhile.
func (s *Server) call(method, route string, reply any) error {
	request, err := http.NewRequest(method, "http://"+s.REST+"/v1/"+route, nil)
	if err != nil {
		return err
	}
	response, err := httpClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return json.NewDecoder(response.Body).Decode(reply)
	}
	var refusal struct{ Code, Detail string }
	if json.NewDecoder(response.Body).Decode(&refusal) == nil && refusal.Code == "FENCED" {
		return nil
	}
	return fmt.Errorf("%s %s: %s %s", method, route, response.Status, refusal.Detail)
}
