// The evidence follows a value only through the messages that are about it.

#include "sim/evidence/named_values.h"

#include <gtest/gtest.h>

namespace pawl::sim {
namespace {

TEST(NamedValues, AValueIsFollowedOnlyAsAWholeField) {
  struct Row {
    const char* value;
    const char* text;
    bool is_followed;
  };
  for (const Row& row : std::initializer_list<Row>{
           {"1", "POST /accounts/1/withdraw [4>80]", true},
           {"1", "GET /accounts/1 [4>80]", true},
           {"1", "GET /accounts?account_id=1&page=2 [4>80]", true},
           {"1", R"(POST /pay {"id": 1, "cents": 20})", true},
           {"1", "update accounts set balance = 0 where id = 1", true},
           {"1", "insert into accounts values (1, 50)", true},
           {"1", "DECRBY account:1 50", true},
           {"1", "200 OK done [80>4, reply to POST /accounts/1/withdraw]", true},
           {"1", "GET /news?page=1 [4>80]", false},
           {"1", "GET /accounts/11 HTTP/1.1", false},
           {"1", R"(POST /pay {"id": 7, "cents": 1})", false},
           {"1", R"({"type":"read","msg_id":1})", false},
           {"1", "select 1 from accounts where id = $1 limit 1", false},
           {"1", "create table flags (bit varchar(1))", false},
           {"1", "INSERT 0 1 [5432>4, reply to insert into accounts values (7, 1)]", false},
           {"1", "200 OK id = 1 [80>4, reply to GET /overdrawn]", false},
           {"1", "server_version 15.1 (Debian 15.1-1.pgdg120+1)", false},
           {"1-", "server_version 15.1 (Debian 1-1.pgdg120+1)", false},
           {"58-", "POST /orders 58-cxdkibt", true},
           {"order-1", "order-1 [80>4, reply to GET /next]", true},
           {"order-1", "POST /orders order-12", false},
           {"2024", "select * from invoices where number = 2024", true},
           {"2024", "version 2024.3", false},
       })
    EXPECT_EQ(carries_value("c1", "db", row.text, row.value), row.is_followed)
        << row.value << " in " << row.text;
}

TEST(NamedValues, TheTrailHasTheRequestsTheirLogLinesAndTheirFaults) {
  const std::string unrelated =
      " 0.1 db -> web: server_version 15.1 [5432>4]\n"
      " 0.2 properties -> db: select * from orders where id = 1\n";
  const std::string related =
      " 0.3 c1 -> web: POST /orders/1\n"
      " 0.4 web log: charging id=1\n"
      " 0.5 web FAULT kill-process for 9 ms\n";
  Violation violation;
  violation.values = values_named_in("id = 1");
  const ValueTrail trail = trail_in(unrelated + related + " 0.6 web log: 1 worker is ready\n", violation);
  EXPECT_EQ(trail.first_line, 3U);
  EXPECT_EQ(trail.lines, related);
  EXPECT_EQ(trail_in(unrelated, violation).value, "");
}

}  // namespace
}  // namespace pawl::sim
