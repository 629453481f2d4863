import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.api.transaction.CuratorOp;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.data.Stat;

/** The calls of bench/client_calls through Curator. It speaks the protocol of tests/clients/README.md. */
public final class CuratorDriver {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static CuratorFramework client;

  public static void main(String[] args) throws Exception {
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      JsonNode request = JSON.readTree(line);
      Object result = null;
      for (int left = request.path("repeat").asInt(1); left > 0; left--) result = perform(request);
      System.out.println(JSON.writeValueAsString(Map.of("id", request.get("id"), "ok", result)));
    }
    System.exit(0);
  }

  private static Object perform(JsonNode request) throws Exception {
    String key = path(request, "key");
    String value = request.path("value").asText();
    switch (request.get("op").asText()) {
      case "connect":
        client = CuratorFrameworkFactory.builder().connectString(request.get("endpoints").get(0).asText())
            .ensembleTracker(false).retryPolicy(new RetryOneTime(100)).build();
        client.start();
        return Map.of();
      case "create":
        return Map.of("value", client.create().forPath(path(request, "name")));
      case "next":
        return Map.of("value", client.setData().forPath(path(request, "name"), new byte[0]).getVersion());
      case "get":
        return Map.of("value", text(client.getData().forPath(key)));
      case "set":
        return Map.of("revision", client.setData().forPath(key, bytes(value)).getMzxid());
      case "swap":
        return Map.of("swapped", swap(key, request.get("expected").asText(), value));
      case "scope":
        var lock = new InterProcessMutex(client, path(request, "name"));
        lock.acquire();
        lock.release();
        return Map.of();
      case "transfer":
        return transfer(path(request, "from"), path(request, "to"));
      case "steps":
        return steps(request.get("steps"));
      case "scan":
        return scan(request.get("prefix").asText(), request.get("page").asInt());
      default:
        throw new UnsupportedOperationException(request.get("op").asText());
    }
  }

  /** ZooKeeper compares only versions, so this reads first. */
  private static boolean swap(String key, String expected, String value) throws Exception {
    var transaction = new Transaction();
    if (!transaction.read(key).equals(expected)) return false;
    client.setData().withVersion(transaction.versions.get(key)).forPath(key, bytes(value));
    return true;
  }

  private static Object transfer(String from, String to) throws Exception {
    var transaction = new Transaction();
    transaction.write(from, Long.toString(Long.parseLong(transaction.read(from)) - 1));
    transaction.write(to, Long.toString(Long.parseLong(transaction.read(to)) + 1));
    transaction.commit();
    return Map.of();
  }

  private static Object steps(JsonNode steps) throws Exception {
    var transaction = new Transaction();
    var values = new ArrayList<String>();
    for (JsonNode step : steps) {
      if (step.has("value")) {
        transaction.write(path(step, "key"), step.get("value").asText());
      } else {
        values.add(transaction.read(path(step, "key")));
      }
    }
    transaction.commit();
    return Map.of("values", values);
  }

  /** Curator would read each child with a call of its own. ZooKeeper's client can read a page of them in one. */
  private static Object scan(String prefix, int page) throws Exception {
    List<String> keys = client.getChildren().forPath("/" + prefix.substring(0, prefix.length() - 1)).stream()
        .sorted().map(prefix::concat).toList();
    var items = new ArrayList<List<String>>();
    for (int at = 0; at < keys.size(); at += page) {
      List<Op> reads = keys.subList(at, Math.min(at + page, keys.size())).stream()
          .map(it -> Op.getData("/" + it)).toList();
      for (OpResult result : client.getZookeeperClient().getZooKeeper().multi(reads)) {
        items.add(List.of(keys.get(items.size()), text(((OpResult.GetDataResult) result).getData())));
      }
    }
    return Map.of("items", items);
  }

  /** It creates the keys that it writes without having read them. */
  private static final class Transaction {
    final Map<String, Integer> versions = new HashMap<>();
    final List<CuratorOp> writes = new ArrayList<>();

    String read(String key) throws Exception {
      var stat = new Stat();
      byte[] value = client.getData().storingStatIn(stat).forPath(key);
      versions.put(key, stat.getVersion());
      return text(value);
    }

    void write(String key, String value) throws Exception {
      if (versions.containsKey(key)) {
        writes.add(client.transactionOp().setData().withVersion(versions.get(key)).forPath(key, bytes(value)));
        return;
      }
      if (key.lastIndexOf('/') > 0) client.createContainers(key.substring(0, key.lastIndexOf('/')));
      writes.add(client.transactionOp().create().forPath(key, bytes(value)));
    }

    void commit() throws Exception {
      client.transaction().forOperations(writes);
    }
  }

  private static String path(JsonNode request, String field) {
    return "/" + request.path(field).asText();
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  private static String text(byte[] bytes) {
    return new String(bytes, StandardCharsets.UTF_8);
  }
}
