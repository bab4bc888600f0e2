package io.synap.server.control.account;

import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.LeaderTracker.Server;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Gives a member the token secret of the leader of group 1. Confined to the thread of {@link GlobalStateSync}.
 *
 * <p>The secret travels by RPC and not through the log, so snapshots, backups and replicas do not contain it. A member of group 1 keeps a
 * configured secret, so that a rolling restart can rotate it.
 */
public final class TokenSecretSync {
    private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final JwtCodec tokens;
    private final GlobalStateSync sync;
    private final DataNode node;
    private final Optional<Path> generated;
    private String stored;
    private @Nullable Server asked;
    private long askedNanos;

    private TokenSecretSync(JwtCodec tokens, Optional<Path> generated, GlobalStateSync sync) {
        this.tokens = tokens;
        this.generated = generated;
        this.sync = sync;
        this.node = sync.rpc().node();
        this.stored = tokens.secret();
    }

    /** @param generated the file with the secret in the data folder; empty if the configuration gives the secret */
    public static void connect(AccountAuthenticator accounts, Optional<Path> generated, GlobalStateSync sync) {
        sync.repeat("token secret", new TokenSecretSync(accounts.tokens(), generated, sync)::refresh);
    }

    private void refresh() throws IOException {
        Server leader = source();
        if (leader != null && (!leader.equals(asked) || System.nanoTime() - askedNanos > RECHECK_NANOS)) {
            String secret = fetch();
            if (!secret.isEmpty() && leader.equals(source())) {
                tokens.use(secret);
            }
            asked = leader;
            askedNanos = System.nanoTime();
        }
        String current = tokens.secret();
        if (generated.isPresent() && !current.equals(stored)) {
            SecretFile.write(generated.get(), current);
            stored = current;
        }
    }

    /** The leader after whose change the secret can differ; null if this server keeps its own. */
    private @Nullable Server source() {
        Server own = Objects.requireNonNull(node.leadership()).otherLeader();
        if (sync.isFirstGroup()) {
            return generated.isPresent() ? own : null;
        }
        // A spare knows only the leader of its own group.
        Server first = node.groups().leader(ShardGroupTopology.FIRST);
        return first == null ? own : first;
    }

    /** Empty if the leader has the same secret. Leaders of every feature level answer this RPC. */
    private String fetch() throws IOException {
        DataInputStream answer = sync.rpc().call(ShardGroupTopology.FIRST, ShardGroupAccountSync.COMPARE, out -> {
            out.writeUTF(SecretHashes.fingerprint(tokens.secret()));
            out.writeBoolean(false);
        });
        // The digest of the accounts, and whether clients need credentials.
        answer.skipNBytes(Long.BYTES + 1);
        return ShardGroupRpcCodec.text(answer);
    }
}
