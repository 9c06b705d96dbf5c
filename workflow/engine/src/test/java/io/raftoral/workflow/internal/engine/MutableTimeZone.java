package io.raftoral.workflow.internal.engine;

import java.time.ZoneOffset;
import java.time.zone.ZoneRules;
import java.time.zone.ZoneRulesProvider;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A time zone whose rules change when a test says so, as they do with releases of Java. */
final class MutableTimeZone extends ZoneRulesProvider {
  static final String ID = "Test/Moving";
  static final MutableTimeZone INSTANCE = new MutableTimeZone();

  static {
    ZoneRulesProvider.registerProvider(INSTANCE);
  }

  private volatile ZoneRules rules = ZoneRules.of(ZoneOffset.UTC);

  /** Sets the UTC offset for all instants, including past ones. */
  void offset(int hours) {
    rules = ZoneRules.of(ZoneOffset.ofHours(hours));
  }

  @Override
  protected Set<String> provideZoneIds() {
    return Set.of(ID);
  }

  @Override
  protected @Nullable ZoneRules provideRules(String zoneId, boolean forCaching) {
    return forCaching ? null : rules;
  }

  @Override
  protected NavigableMap<String, ZoneRules> provideVersions(String zoneId) {
    TreeMap<String, ZoneRules> versions = new TreeMap<>();
    versions.put("1", rules);
    return versions;
  }
}
