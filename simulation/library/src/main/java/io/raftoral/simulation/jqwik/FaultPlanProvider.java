package io.raftoral.simulation.jqwik;

import io.raftoral.simulation.faults.FaultList;
import io.raftoral.simulation.faults.FaultSearch;
import io.raftoral.simulation.junit.FaultPlan;
import java.util.Set;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.ShrinkingDistance;
import net.jqwik.api.providers.ArbitraryProvider;
import net.jqwik.api.providers.TypeUsage;

/** Provides {@code @ForAll FaultPlan} parameters. jqwik loads it as a service. */
public final class FaultPlanProvider implements ArbitraryProvider {
  /** For the service loader. */
  public FaultPlanProvider() {}

  @Override
  public boolean canProvideFor(TypeUsage type) {
    return type.isOfType(FaultPlan.class);
  }

  @Override
  public Set<Arbitrary<?>> provideFor(TypeUsage type, SubtypeProvider subtypes) {
    return Set.of(
        Arbitraries.fromGenerator(
            random -> new ShrinkablePlan(FaultSearch.generate(random.nextLong()))));
  }

  private record ShrinkablePlan(FaultList plan) implements Shrinkable<FaultPlan> {
    @Override
    public FaultPlan value() {
      return FaultPlan.parse(plan.toString());
    }

    @Override
    public Stream<Shrinkable<FaultPlan>> shrink() {
      return FaultSearch.shrink(plan).map(ShrinkablePlan::new);
    }

    @Override
    public ShrinkingDistance distance() {
      return ShrinkingDistance.of(FaultSearch.complexity(plan));
    }
  }
}
