package io.synap.server.cluster.replica;

import io.synap.replication.DataDirectory;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.FullSyncReceiver;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.history.ReplicationHistoryId;
import io.synap.replication.history.ShardSequenceVector;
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

/** Quarantines the damaged data of a standalone replica, so that a full sync replaces it. It blocks on I/O. */
public record ReplicaDataQuarantine(Vertx vertx, PeerTls tls, ReplicationSecret secret, Clock clock) {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaDataQuarantine.class);

    /**
     * Quarantines the data if the primary responds and continues the replica's history. Otherwise the directory is left
     * unchanged, because it may hold the only copy.
     *
     * @param damage the cause of the failed start
     * @return whether the replica can start
     */
    public boolean quarantineIfPrimaryHasCopy(
            FileStore files, Path directory, ReplicaOfState replicaOf, Throwable damage) throws IOException {
        try (Closeable _ = DataDirectory.lock(directory, files)) {
            ShardSequenceVector primarySequences;
            try (PrimaryConnector primary = new PrimaryConnector(vertx, tls, PeerAddress.parse(replicaOf.primary()))) {
                StorageManifest manifest = ManifestFile.read(files, directory);
                primarySequences = PrimaryHandshakeProbe.ensureContinuesHistory(
                        primary.connect(), manifest, probeOptions(replicaOf), System::nanoTime);
            } catch (IOException e) {
                LOG.error(
                        "this replica keeps its damaged data, because it cannot confirm that {} has a copy: {}",
                        replicaOf.primary(),
                        e.getMessage());
                return false;
            }
            // These sequences mark the empty directory as incomplete, so it cannot start as a primary.
            FullSyncReceiver.quarantine(
                    files, directory, replicaOf.afterFullSync(primarySequences.max(replicaOf.completeAt())), clock);
        }
        LOG.warn(
                "this replica copies the data of {} again, and keeps its former files in a folder {}*: {}",
                replicaOf.primary(),
                FullSyncReceiver.DAMAGED,
                String.valueOf(damage.getMessage()).lines().findFirst().orElse(""));
        return true;
    }

    /** The probe uses a random replica name, because the primary may still list the previous connection. */
    private ReplicaOptions probeOptions(ReplicaOfState replicaOf) {
        SecureRandom random = new SecureRandom();
        String name = ReplicationHistoryId.random(random).toString();
        return new ReplicaOptions(
                secret, name, new ClientPorts(0, 0), name, replicaOf, FeatureLevel.MAX, clock, random, () -> {});
    }
}
