import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** Prints sequential creates per second. Arguments: ENDPOINTS IN_FLIGHT VALUE_BYTES WARM_UP_SECONDS SECONDS. */
public class SequentialCreates {
  public static void main(String[] args) throws Exception {
    List<ZooKeeper> sessions = new ArrayList<>();
    for (String endpoint : args[0].split(",")) sessions.add(new ZooKeeper(endpoint, 30_000, event -> {}));
    Semaphore window = new Semaphore(Integer.parseInt(args[1]));
    byte[] value = new byte[Integer.parseInt(args[2])];
    // The window is full at both ends of the measurement, so as many creates finish as start.
    create(sessions, window, value, Double.parseDouble(args[3]));
    System.out.println(create(sessions, window, value, Double.parseDouble(args[4])));
    System.exit(0);
  }

  private static double create(List<ZooKeeper> sessions, Semaphore window, byte[] value, double seconds) {
    long start = System.nanoTime();
    int count = 0;
    for (; System.nanoTime() - start < seconds * 1e9; count++) {
      window.acquireUninterruptibly();
      sessions.get(count % sessions.size()).create("/task_", value, ZooDefs.Ids.OPEN_ACL_UNSAFE,
          CreateMode.PERSISTENT_SEQUENTIAL, (code, path, context, name) -> {
            if (code != 0) {
              System.err.println("a create failed with code " + code);
              System.exit(1);
            }
            window.release();
          }, null);
    }
    return count * 1e9 / (System.nanoTime() - start);
  }
}
