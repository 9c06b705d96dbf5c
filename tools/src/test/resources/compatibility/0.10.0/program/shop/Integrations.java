package shop;

import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ModelInput;
import io.raftoral.agents.ToolCalls;
import io.raftoral.transactions.Transactions;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.sql.ResultSet;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.h2.jdbcx.JdbcDataSource;

/** Runs that use the transactions and agents artifacts, once before they wait and once after. */
final class Integrations {
  static final WorkflowType<Integer, String> BOOKING = WorkflowType.of("booking", 1, Integer.class, String.class, Integrations::booking);

  static final WorkflowType<String, String> AGENT = WorkflowType.of("agent", 1, String.class, String.class, Integrations::agent);

  static final List<WorkflowType<?, ?>> ALL = List.of(BOOKING, AGENT);

  private Integrations() {}

  static void open(RaftoralClient client, String prefix) {
    client.start(BOOKING, prefix + "booking", 21);
    client.start(AGENT, prefix + "agent", "Where is my parcel?");
  }

  private static String booking(WorkflowContext context, Integer cents) {
    int before = context.sideEffect("book", Integer.class, effect -> book(cents)).call();
    String word = context.receive("finish", String.class);
    return word + context.sideEffect("book", Integer.class, effect -> book(before)).call();
  }

  private static int book(int cents) throws Exception {
    return Database.TRANSACTIONS.once(
        Integer.class,
        connection -> {
          try (Statement statement = connection.createStatement();
              ResultSet row = statement.executeQuery("SELECT 2 * " + cents)) {
            row.next();
            return row.getInt(1);
          }
        });
  }

  private static String agent(WorkflowContext context, String question) {
    ModelCalls calls = ModelCalls.DEFAULT;
    ModelAnswer first = calls.ask(List.of(ModelInput.of("user", question)), () -> answer("Let me look."));
    Object found = ToolCalls.AT_MOST_ONCE.call("track", "{\"parcel\":7}", calls.media(), () -> "in transit");
    String word = context.receive("finish", String.class);
    ModelAnswer last = calls.ask(List.of(ModelInput.ofTool("track", "call-1", String.valueOf(found))), () -> answer("It is in transit."));
    return first.messages().getFirst().text() + " " + found + " " + word + last.messages().getFirst().text();
  }

  private static ModelAnswer answer(String text) {
    ModelAnswer.Message message = new ModelAnswer.Message(text, List.of(), "STOP", Map.of(), Map.of());
    return new ModelAnswer("model-1", "answer-1", new ModelAnswer.Tokens(12, 4, 16, 0, 0), List.of(message), Map.of());
  }

  /** One in-memory database per process. */
  private static final class Database {
    static final Transactions TRANSACTIONS = create();

    private static Transactions create() {
      JdbcDataSource source = new JdbcDataSource();
      source.setURL("jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
      Transactions transactions = Transactions.of(source);
      transactions.createTables();
      return transactions;
    }
  }
}
