package io.synap.server.lifecycle;

import io.synap.protocol.text.FilePaths;
import io.synap.replication.UnusableDataDirectoryException;
import io.synap.replication.files.FileStore;
import io.synap.replication.fullsync.ReplicaOfState;
import io.synap.replication.replica.ClientPorts;
import io.synap.replication.replica.ReplicationSecret;
import io.synap.server.cluster.replica.ReplicaDataQuarantine;
import io.synap.server.cluster.replica.ReplicationService;
import io.synap.server.config.ConfigException;
import io.synap.server.config.LiveSettings;
import io.synap.server.config.ReplicationConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.account.SecretFile;
import io.synap.server.core.tls.PeerTls;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/** Creates the replication service from the configured settings and secrets. Stateless. */
final class ReplicationWiring {
    private static final int SECRET_CHARS_MIN = 16;

    private ReplicationWiring() {}

    /** Creates the service. {@link ReplicationService#start} opens its ports later. */
    static ReplicationService create(
            SynapConfig config,
            ServerPlatform platform,
            LiveSettings live,
            NodeStorage storage,
            AccountAuthenticator accounts,
            PeerTls tls,
            Supplier<ClientPorts> ports,
            Runnable restart)
            throws IOException {
        // Read the secret before starting the event loop, which would leak if this failed.
        ReplicationSecret secret = secret(config.replication());
        boolean hasAuthButNoSecret = config.auth().enabled() && !hasSecret(config.replication());
        return new ReplicationService(new ReplicationService.Dependencies(
                EventLoopFactory.startForReplicas(config.server(), platform),
                storage.node(),
                config.cluster().enabled(),
                storage,
                () -> live.config().replication(),
                secret,
                () -> hasAuthButNoSecret && accounts.hasAccounts(),
                tls,
                ports,
                restart));
    }

    /** Quarantines the damaged data of a standalone replica after a failed start. Returns whether it can start. */
    static boolean quarantineDamagedData(SynapConfig config, Throwable failure, ServerPlatform platform)
            throws IOException {
        if (config.cluster().enabled()
                || !(failure instanceof UnusableDataDirectoryException unusable && unusable.isDamage())) {
            return false;
        }
        FileStore files = platform.files();
        Path directory = config.persistence().dir();
        ReplicaOfState replicaOf = ReplicaOfState.load(
                files, directory, config.replication().follow().orElse(""));
        if (replicaOf.isPrimary() || !ReplicaOfState.wasReplica(files, directory)) {
            return false;
        }
        TlsWiring tls = TlsWiring.load(config, platform);
        Vertx vertx = EventLoopFactory.startForReplicas(config.server(), platform);
        try {
            return new ReplicaDataQuarantine(vertx, tls.peers(), secret(config.replication()), platform.wallClock())
                    .quarantineIfPrimaryHasCopy(files, directory, replicaOf, failure);
        } finally {
            tls.close();
            var _ = vertx.close();
        }
    }

    /** Whether the configuration has a secret. */
    static boolean hasSecret(ReplicationConfig config) {
        return config.secretFile().isPresent() || System.getenv(ReplicationConfig.SECRET_VARIABLE) != null;
    }

    /** @throws IOException if the secret cannot be read, or is too short */
    static ReplicationSecret secret(ReplicationConfig config) throws IOException {
        if (config.secretFile().isPresent()) {
            return new ReplicationSecret(
                    SecretFile.read(FilePaths.of(config.secretFile().get()), SECRET_CHARS_MIN));
        }
        String variable = System.getenv(ReplicationConfig.SECRET_VARIABLE);
        if (variable != null) {
            return new ReplicationSecret(SecretFile.checked(
                    variable, SECRET_CHARS_MIN, "the variable " + ReplicationConfig.SECRET_VARIABLE));
        }
        if (config.enabled() && !config.isLoopback()) {
            throw new ConfigException(
                    List.of("replication.host: other machines could copy the data; set the same secret"
                            + " for the primary and its replicas, with replication.secret_file or the variable "
                            + ReplicationConfig.SECRET_VARIABLE));
        }
        return new ReplicationSecret("");
    }
}
