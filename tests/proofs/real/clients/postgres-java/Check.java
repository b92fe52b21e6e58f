import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;

/** PostgreSQL's JDBC driver against the server on the port given. Ann has 100 in the first table, Ben has 100 in the second one. */
public class Check {
    static Connection connection;
    static String anns;
    static String bens;

    public static void main(String[] words) throws SQLException {
        anns = words[1];
        bens = words[2];
        connection = DriverManager.getConnection("jdbc:postgresql://127.0.0.1:" + words[0] + "/bank", "postgres", "");
        connection.setAutoCommit(false);
        move(10);
        connection.commit();
        balances(90, 110);
        move(10);
        connection.rollback();
        balances(90, 110);
        // More than Ann has. The transaction has failed, and takes no further statement.
        for (String expected : new String[] {"23514", "25P02"}) {
            try {
                move(1000);
                throw new AssertionError("too much was moved");
            } catch (SQLException refused) {
                expect(expected, refused.getSQLState(), "moving too much");
            }
        }
        connection.rollback();
        balances(90, 110);
        // From the fifth use on, a statement that is kept has a name at the server.
        try (var update = connection.prepareStatement("update " + anns + " set balance = balance - ? where id = ?")) {
            for (int times = 0; times < 10; times++) {
                update.setLong(1, 1);
                update.setString(2, "ann");
                expect(1, update.executeUpdate(), "rows");
                change(bens, "balance + ?", 1, "ben");
                connection.commit();
            }
        }
        balances(80, 120);
        expect(anns.equals(bens) ? 200L : 80L, number("select sum(balance)::bigint from " + anns, null), "sum");
        connection.commit();
        System.out.println("JDBC " + connection.getMetaData().getDriverVersion());
        connection.close();
    }

    static void move(long amount) throws SQLException {
        change(anns, "balance - ?", amount, "ann");
        change(bens, "balance + ?", amount, "ben");
    }

    static void change(String table, String balance, long amount, String account) throws SQLException {
        try (var update = connection.prepareStatement("update " + table + " set balance = " + balance + " where id = ?")) {
            update.setLong(1, amount);
            update.setString(2, account);
            expect(1, update.executeUpdate(), "rows");
        }
    }

    static void balances(long ann, long ben) throws SQLException {
        expect(ann, number("select balance from " + anns + " where id = ?", "ann"), "Ann's balance");
        expect(ben, number("select balance from " + bens + " where id = ?", "ben"), "Ben's balance");
        connection.commit();
    }

    static long number(String query, String account) throws SQLException {
        try (var select = connection.prepareStatement(query)) {
            if (account != null) {
                select.setString(1, account);
            }
            var rows = select.executeQuery();
            rows.next();
            return rows.getLong(1);
        }
    }

    static void expect(Object expected, Object found, String what) {
        if (!expected.equals(found)) {
            throw new AssertionError(what + ": " + found + ", and not " + expected);
        }
    }
}
