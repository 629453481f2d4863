#include "sim/cli/result_files.h"

#include "sim/cli/files.h"
#include "sim/run/campaign_page.h"
#include "sim/run/junit.h"

namespace pawl::sim {

std::vector<Option> ResultFiles::options() {
  return {{.name = "--json",
           .about = "write the results to this file as JSON (- for standard output)",
           .place = &json,
           .is_output = true},
          {.name = "--junit",
           .about = "write the results to this file as JUnit XML (- for standard output)",
           .place = &junit,
           .is_output = true},
          {.name = "--html",
           .about = "write the results to this file as a web page, with links to the evidence",
           .place = &html,
           .is_output = true}};
}

bool ResultFiles::write(const std::vector<CampaignReport>& reports) const {
  return (json.empty() || write_file(json, json_text(reports))) &&
         (junit.empty() || write_file(junit, junit_text(reports))) &&
         (html.empty() || write_file(html, campaign_page(reports, html)));
}

}  // namespace pawl::sim
