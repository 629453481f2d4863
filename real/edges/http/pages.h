#pragma once
// What a node tells over HTTP: whether it lives, whether it can serve, and its figures in the text format
// that Prometheus reads (https://prometheus.io/docs/instrumenting/exposition_formats). Pure.

#include <string>
#include <string_view>

#include "core/base/time.h"
#include "real/host/edge.h"
#include "real/host/meter.h"

namespace pawl::real::tls {
class Credentials;
}

namespace pawl::real::http {

struct Page {
  int status = 200;
  std::string_view type = "text/plain; charset=utf-8";
  std::string body;
};

/// The response of /readyz.
Page readiness(const NodeStatus& status, const Meter& meter, Instant now);

/// The page at `target`, which may carry a query: /livez, /readyz, /metrics, /ui; else 404.
Page page_at(std::string_view target, const NodeStatus& status, const Meter& meter, Instant now,
             const tls::Credentials* tls = nullptr);

/// In Prometheus's text format.
void add_histogram(std::string& text, std::string_view name, std::string_view help,
                   const Histogram& histogram);

}  // namespace pawl::real::http
