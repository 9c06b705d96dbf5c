package com.example.values;

import io.raftoral.workflow.JacksonModules;
import java.util.List;
import tools.jackson.databind.JacksonModule;
import tools.jackson.datatype.moneta.MonetaMoneyModule;

/** Named in {@code META-INF/services/io.raftoral.workflow.JacksonModules}. */
public class MoneyModules implements JacksonModules {
  @Override
  public List<JacksonModule> modules() {
    return List.of(new MonetaMoneyModule());
  }
}
