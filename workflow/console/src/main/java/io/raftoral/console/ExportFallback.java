package io.raftoral.console;

import io.raftoral.console.web.Call;
import io.raftoral.console.web.Route;
import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.ProtocolClient;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Lets the routes that read one run fall back to the PostgreSQL export. A request must ask for
 * that, because programs take a 404 to mean that the workflow ID is free.
 */
final class ExportFallback {
  private static final String PARAMETER = "includeExport";
  private static final Pattern TEMPLATES =
      Pattern.compile("/runs/\\{id}(/result|/journal|/timeline|/conversation|/variables/.*)?");

  private ExportFallback() {}

  /** Returns the routes for runs and journals. */
  static List<Route> routes(RaftoralClient client) {
    return routes(client, false)
        .map(route ->
            TEMPLATES.matcher(route.template()).matches()
                ? new Route(
                        route.method(),
                        route.template(),
                        route.permission(),
                        call -> answer(client, route, call),
                        route.parameters(),
                        route.traffic())
                    .with(PARAMETER)
                : route)
        .toList();
  }

  private static Stream<Route> routes(RaftoralClient client, boolean exported) {
    return Stream.concat(
        new RunRoutes(client, exported).routes().stream(),
        new JournalRoutes(client, exported).routes().stream());
  }

  private static HttpAnswer answer(RaftoralClient client, Route route, Call call) {
    boolean includesExport = call.flag(PARAMETER);
    try {
      return route.action().answer(call);
    } catch (RefusedException refused) {
      if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW
          || !(client instanceof ProtocolClient cluster)) {
        throw refused;
      }
      if (!includesExport) {
        throw new RefusedException(
            refused.code(),
            refused.getMessage() + ". Add " + PARAMETER + "=true to find exported runs");
      }
      RaftoralClient export =
          cluster.exported(call.path("id"), call.number("run", 1L, Long.MAX_VALUE, 0));
      Route same =
          routes(export, true)
              .filter(each -> each.template().equals(route.template()))
              .findAny()
              .orElseThrow();
      try {
        return same.action().answer(call);
      } catch (RefusedException failed) {
        throw failed.code() == refused.code() ? refused : failed;
      }
    }
  }
}
