package io.synap.server.control.account;

import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.control.account.AccountRpcs.CompareAccountsRequest;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Copies the JWT signing secret from the leader of shard group 1, which owns the accounts, to this cluster member.
 * Confined to the thread of {@link GlobalStateSync}.
 *
 * <p>The secret is sent by RPC and not through the log, so snapshots, backups and replicas do not contain it. A member
 * of group 1 keeps an explicitly configured secret, so that a rolling restart can rotate it.
 */
public final class TokenSecretSync {
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final JwtCodec jwtCodec;
    private final GlobalStateSync sync;
    private final DataNode node;
    private final Optional<Path> generatedSecretFile;
    private String storedSecret;
    private @Nullable Server leaderAtLastFetch;
    private long lastFetchNanos;

    private TokenSecretSync(JwtCodec jwtCodec, Optional<Path> generatedSecretFile, GlobalStateSync sync) {
        this.jwtCodec = jwtCodec;
        this.generatedSecretFile = generatedSecretFile;
        this.sync = sync;
        this.node = sync.rpc().node();
        this.storedSecret = jwtCodec.secret();
    }

    /**
     * Schedules the periodic sync.
     *
     * @param generatedSecretFile the secret's file in the data folder; empty if the configuration supplies the secret
     */
    public static void connect(
            AccountAuthenticator accounts, Optional<Path> generatedSecretFile, GlobalStateSync sync) {
        sync.schedulePeriodic(
                "token secret", new TokenSecretSync(accounts.jwtCodec(), generatedSecretFile, sync)::refresh);
    }

    private void refresh() throws IOException {
        Server leader = watchedLeader();
        if (leader != null
                && (!leader.equals(leaderAtLastFetch)
                        || node.scheduler().nanoTime() - lastFetchNanos > RECHECK_NANOS)) {
            String secret = fetch();
            if (!secret.isEmpty() && leader.equals(watchedLeader())) {
                jwtCodec.setSecret(secret);
            }
            leaderAtLastFetch = leader;
            lastFetchNanos = node.scheduler().nanoTime();
        }
        String current = jwtCodec.secret();
        if (generatedSecretFile.isPresent() && !current.equals(storedSecret)) {
            SecretFile.write(generatedSecretFile.get(), current);
            storedSecret = current;
        }
    }

    /** Returns the leader whose replacement triggers another fetch, or null if this server keeps its own secret. */
    private @Nullable Server watchedLeader() {
        Server ownLeader = Objects.requireNonNull(node.leaderTracker()).otherLeader();
        if (sync.isFirstGroup()) {
            return generatedSecretFile.isPresent() ? ownLeader : null;
        }
        // A spare (standby member) does not know the leader of group 1, so it watches the leader of its own group
        // instead.
        Server firstGroupLeader = node.groups().leader(ShardGroupTopology.FIRST);
        return firstGroupLeader == null ? ownLeader : firstGroupLeader;
    }

    /**
     * Fetches the secret, or an empty string if it equals the local one. Uses the account comparison RPC, which leaders
     * of all versions serve.
     */
    private String fetch() throws IOException {
        CompareAccountsRequest request =
                new CompareAccountsRequest(SecretHashes.fingerprint(jwtCodec.secret()), /* authRequired= */ false);
        return sync.rpc()
                .call(ShardGroupTopology.FIRST, AccountRpcs.COMPARE, request)
                .secret();
    }
}
