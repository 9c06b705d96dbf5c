package io.raftoral.spring.boot;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * Settings below {@code raftoral.worker}.
 *
 * @param enabled whether this process executes its @TaskHandler methods
 * @param concurrency how many tasks this process executes concurrently
 * @param lease how long a node waits for this worker's heartbeat before the attempt times out; 1s
 *     to 10m
 * @param name the worker's name in the console and CLI; HOSTNAME with a random suffix unless set
 * @param shutdownTimeout how long running tasks may take to finish at shutdown before they are
 *     interrupted
 */
@ConfigurationProperties("raftoral.worker")
record WorkerProperties(
    @DefaultValue("true") boolean enabled,
    @DefaultValue("8") int concurrency,
    @DefaultValue("10s") Duration lease,
    @Nullable String name,
    @DefaultValue("20s") Duration shutdownTimeout) {}
