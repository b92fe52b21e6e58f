import com.arjuna.ats.arjuna.common.ObjectStoreEnvironmentBean;
import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.jta.TransactionManager;
import com.arjuna.common.internal.util.propertyservice.BeanPopulator;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import javax.sql.XAConnection;
import org.postgresql.xa.PGXADataSource;

/**
 * Transfers between two PostgreSQL databases with Narayana, a transaction manager for Java.
 *
 * <p>Arguments: the folder of its log, and the URLs of both databases. Each line of the input, `CLIENTS MILLISECONDS`, is one
 * run. The answer is a line with the microseconds that each transfer took.
 */
public class Transfers {
    public static void main(String[] words) throws Exception {
        for (String store : new String[] {null, "communicationStore", "stateStore"}) {
            var bean = store == null
                    ? BeanPopulator.getDefaultInstance(ObjectStoreEnvironmentBean.class)
                    : BeanPopulator.getNamedInstance(ObjectStoreEnvironmentBean.class, store);
            bean.setObjectStoreDir(words[0]);
        }
        arjPropertyManager.getCoreEnvironmentBean().setNodeIdentifier("bench");
        var clients = new ArrayList<Client>();
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] run = line.split(" ");
            while (clients.size() < Integer.parseInt(run[0])) {
                clients.add(new Client(clients.size(), words[1], words[2]));
            }
            long end = System.nanoTime() + Long.parseLong(run[1]) * 1_000_000;
            var threads = Executors.newFixedThreadPool(Integer.parseInt(run[0]));
            var running = new ArrayList<Callable<ArrayList<Long>>>();
            for (Client client : clients.subList(0, Integer.parseInt(run[0]))) {
                running.add(() -> client.run(end));
            }
            var times = new ArrayList<Long>();
            for (var ended : threads.invokeAll(running)) {
                times.addAll(ended.get());
            }
            threads.shutdown();
            System.out.println(times.stream().map(String::valueOf).collect(Collectors.joining(" ")));
        }
        System.exit(0);
    }

    /** One client, with a connection to each database and an account at each. */
    static class Client {
        final XAConnection[] connections = new XAConnection[2];
        final PreparedStatement[] updates = new PreparedStatement[2];

        Client(int number, String... urls) throws Exception {
            for (int at = 0; at < 2; at++) {
                var source = new PGXADataSource();
                source.setUrl(urls[at]);
                source.setUser("postgres");
                connections[at] = source.getXAConnection();
                Connection connection = connections[at].getConnection();
                String schema = at == 0 ? "bank_a" : "bank_b";
                String balance = at == 0 ? "balance - 1" : "balance + 1";
                updates[at] = connection.prepareStatement(
                        "update " + schema + ".accounts set balance = " + balance + " where id = 'c" + number + "'");
            }
        }

        ArrayList<Long> run(long end) throws Exception {
            var manager = TransactionManager.transactionManager();
            var times = new ArrayList<Long>();
            while (System.nanoTime() < end) {
                long begun = System.nanoTime();
                manager.begin();
                for (int at = 0; at < 2; at++) {
                    manager.getTransaction().enlistResource(connections[at].getXAResource());
                    if (updates[at].executeUpdate() != 1) {
                        throw new AssertionError("no row has changed");
                    }
                }
                manager.commit();
                times.add((System.nanoTime() - begun) / 1000);
            }
            return times;
        }
    }
}
