package io.synap.server.cluster.replica;

import io.synap.replication.DataDirectory;
import io.synap.replication.files.DiskFileStore;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.PrimaryHandshakeProbe;
import io.synap.replication.replica.ReplicaOptions;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.replication.snapshot.ManifestFile;
import io.synap.replication.snapshot.StorageManifest;
import io.synap.server.core.node.FeatureLevel;
import io.synap.server.core.tls.PeerTls;
import io.vertx.core.Vertx;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Quarantines the damaged data of a standalone replica, so that a full sync replaces it. Not for event loops, because it waits. */
public record ReplicaDataQuarantine(Vertx vertx, PeerTls tls, ReplicationSecret secret, Clock clock) {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDataQuarantine.class);

    /**
     * Changes nothing unless the primary answers and continues the replica's history, because the replica can have the only copy.
     *
     * @param damage the failure of the start
     * @return whether the replica can start
     */
    public boolean repair(Path directory, ReplicaOfState following, Throwable damage) throws IOException {
        FileStore files = new DiskFileStore();
        try (Closeable _ = DataDirectory.lock(directory, files)) {
            try (PrimaryConnector primary = new PrimaryConnector(vertx, tls, PeerAddress.parse(following.primary()))) {
                StorageManifest own = ManifestFile.read(files, directory);
                PrimaryHandshakeProbe.ensureContinues(primary.connect(), own, options(following), System::nanoTime);
            } catch (IOException unconfirmed) {
                LOG.error(
                        "this replica keeps its damaged data, because it cannot confirm that {} has a copy: {}",
                        following.primary(),
                        unconfirmed.getMessage());
                return false;
            }
            // With the former completeAt, the folder "replaced" of an unfinished full sync stays.
            FullSyncReceiver.quarantine(files, directory, following, clock);
        }
        LOG.warn(
                "this replica copies the data of {} again, and keeps its former files in a folder {}*: {}",
                following.primary(),
                FullSyncReceiver.DAMAGED,
                String.valueOf(damage.getMessage()).lines().findFirst().orElse(""));
        return true;
    }

    /** The name is random, because the primary can still list the connection of the last run. */
    private ReplicaOptions options(ReplicaOfState following) {
        SecureRandom random = new SecureRandom();
        String name = ReplicationHistoryId.random(random).toString();
        return new ReplicaOptions(
                secret, name, new ClientPorts(0, 0), name, following, FeatureLevel.MAX, clock, random, () -> {});
    }
}
