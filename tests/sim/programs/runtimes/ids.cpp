// A unique-ids node in C++, whose IDs come from std::random_device.
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <random>

int main() {
  std::random_device device;
  char line[4096], source[32], self[32];
  while (std::fgets(line, sizeof line, stdin)) {
    std::sscanf(std::strstr(line, "\"src\":") + 6, " \"%31[^\"]", source);
    std::sscanf(std::strstr(line, "\"dest\":") + 7, " \"%31[^\"]", self);
    std::printf("{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%d,\"id\":[%u,%u]}}\n", self,
                source, std::strstr(line, "\"init\"") ? "init" : "generate",
                std::atoi(std::strstr(line, "\"msg_id\":") + 9), device(), device());
    std::fflush(stdout);
  }
}
