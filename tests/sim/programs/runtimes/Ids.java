// A unique-ids node in Java, with a pool of threads.
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;

public class Ids {
  static String field(String line, String name) {
    var match = Pattern.compile("\"" + name + "\":\\s*\"?(\\w+)").matcher(line);
    return match.find() ? match.group(1) : "";
  }

  public static void main(String[] arguments) {
    var pool = Executors.newFixedThreadPool(Runtime.getRuntime().availableProcessors());
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> pool.execute(() -> System.out.println(
        String.format("{\"src\":\"%s\",\"dest\":\"%s\",\"body\":{\"type\":\"%s_ok\",\"in_reply_to\":%s,\"id\":\"%s\"}}",
            field(line, "dest"), field(line, "src"), field(line, "type"), field(line, "msg_id"), UUID.randomUUID()))));
  }
}
