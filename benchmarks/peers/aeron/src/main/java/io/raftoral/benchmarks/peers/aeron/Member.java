package io.raftoral.benchmarks.peers.aeron;

import io.aeron.archive.Archive;
import io.aeron.archive.ArchiveThreadingMode;
import io.aeron.archive.client.AeronArchive;
import io.aeron.cluster.ClusteredMediaDriver;
import io.aeron.cluster.ConsensusModule;
import io.aeron.cluster.service.ClusteredServiceContainer;
import io.aeron.driver.MediaDriver;
import io.aeron.driver.MinMulticastFlowControlSupplier;
import io.aeron.driver.ThreadingMode;
import java.util.concurrent.TimeUnit;
import org.agrona.CloseHelper;
import org.agrona.ErrorHandler;
import org.agrona.concurrent.NoOpLock;

/**
 * One member of the benchmarked Aeron cluster: media driver, archive, consensus module and service.
 */
final class Member implements AutoCloseable {
  private static final String LOCAL_CONTROL = "aeron:ipc?term-length=64k";

  /** Long enough that a saturated machine causes no election. */
  private static final long TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(20);

  private final ClusteredMediaDriver driver;
  private final ClusteredServiceContainer service;

  /**
   * Starts the member. The archive's recording is forced to disk before a position in it is
   * acknowledged.
   */
  Member(int id, Layout layout) {
    String media = layout.mediaDirectory("member-" + id);
    int fileSyncLevel = 1;
    ErrorHandler errors = problem -> System.err.println("member " + id + ": " + problem);
    MediaDriver.Context driverContext =
        new MediaDriver.Context()
            .aeronDirectoryName(media)
            .threadingMode(ThreadingMode.SHARED)
            .sharedIdleStrategy(Layout.idleStrategy())
            .termBufferSparseFile(true)
            .multicastFlowControlSupplier(new MinMulticastFlowControlSupplier())
            .dirDeleteOnStart(true)
            .dirDeleteOnShutdown(true)
            .errorHandler(errors);
    Archive.Context archiveContext =
        new Archive.Context()
            .aeronDirectoryName(media)
            .archiveDir(layout.dataDirectory(id, "archive").toFile())
            .controlChannel("aeron:udp?endpoint=" + layout.endpoint(id, Layout.Port.ARCHIVE))
            .localControlChannel(LOCAL_CONTROL)
            .replicationChannel("aeron:udp?endpoint=127.0.0.1:0")
            .recordingEventsEnabled(false)
            .threadingMode(ArchiveThreadingMode.SHARED)
            .idleStrategySupplier(Layout::idleStrategy)
            .fileSyncLevel(fileSyncLevel)
            .catalogFileSyncLevel(fileSyncLevel)
            .errorHandler(errors);
    AeronArchive.Context archiveClient =
        new AeronArchive.Context()
            .aeronDirectoryName(media)
            .lock(NoOpLock.INSTANCE)
            .controlRequestChannel(LOCAL_CONTROL)
            .controlRequestStreamId(archiveContext.localControlStreamId())
            .controlResponseChannel(LOCAL_CONTROL);
    ConsensusModule.Context consensusContext =
        new ConsensusModule.Context()
            .aeronDirectoryName(media)
            .clusterMemberId(id)
            .clusterMembers(layout.members())
            .clusterDir(layout.dataDirectory(id, "cluster").toFile())
            .archiveContext(archiveClient.clone())
            .ingressChannel("aeron:udp?term-length=1m")
            .replicationChannel("aeron:udp?endpoint=127.0.0.1:0")
            .logChannel(
                "aeron:udp?term-length=16m|control-mode=manual|control="
                    + layout.endpoint(id, Layout.Port.LOG_CONTROL))
            .idleStrategySupplier(Layout::idleStrategy)
            .leaderHeartbeatTimeoutNs(TIMEOUT_NANOS)
            .sessionTimeoutNs(TIMEOUT_NANOS)
            .fileSyncLevel(fileSyncLevel)
            .errorHandler(errors);
    driver = ClusteredMediaDriver.launch(driverContext, archiveContext, consensusContext);
    service =
        ClusteredServiceContainer.launch(
            new ClusteredServiceContainer.Context()
                .aeronDirectoryName(media)
                .archiveContext(archiveClient.clone())
                .clusterDir(layout.dataDirectory(id, "cluster").toFile())
                .clusteredService(new MapService())
                .idleStrategySupplier(Layout::idleStrategy)
                .errorHandler(errors));
  }

  @Override
  public void close() {
    CloseHelper.quietCloseAll(service, driver);
  }
}
