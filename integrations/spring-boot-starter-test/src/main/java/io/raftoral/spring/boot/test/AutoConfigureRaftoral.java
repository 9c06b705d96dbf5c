package io.raftoral.spring.boot.test;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Beside {@code @SpringBootTest}: the application's node is alone in its cluster, on a free port and in a directory of its
 * own, whatever the application's properties say of peers, addresses and certificates. Test methods may have a parameter of
 * type {@link io.raftoral.simulation.junit.SimulatedCluster}: three nodes in virtual time with the application's workflows and
 * beans.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
@ExtendWith(SimulatedClusterParameter.class)
public @interface AutoConfigureRaftoral {}
