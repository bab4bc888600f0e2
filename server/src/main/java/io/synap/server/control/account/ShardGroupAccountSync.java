package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.cluster.sharding.ShardGroupHints;
import io.synap.server.cluster.sharding.ShardGroupJoinCheck;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.cluster.sharding.ShardGroupRpcCodec;
import io.synap.server.cluster.sharding.ShardLeaderClient.Body;
import io.synap.server.control.account.AccountStore.Stored;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Synchronizes the accounts across all shard groups. Thread-safe.
 *
 * <p>The first group is authoritative. The leader of each other group polls it for differences, periodically and before
 * each change. It validates a change against its copy, and the first group stores it only if its accounts are
 * unchanged.
 */
public final class ShardGroupAccountSync implements ShardGroupJoinCheck {
    static final String COMPARE = "compare accounts";
    private static final String READ = "read accounts";
    private static final String WRITE = "write account";

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupAccountSync.class);
    private static final long INTERVAL_MILLIS = 250;
    private static final long ASK_MILLIS_MAX = 4_000;
    private static final int ANSWER_CHARS_MAX = 1 << 20;

    private final AccountAuthenticator accounts;
    private final boolean enabled;
    private final ShardGroupRpcClient rpcClient;
    private final DataNode node;

    private ShardGroupAccountSync(AccountAuthenticator accounts, boolean enabled, ShardGroupRpcClient rpcClient) {
        this.accounts = accounts;
        this.enabled = enabled;
        this.rpcClient = rpcClient;
        this.node = rpcClient.node();
    }

    /** @param enabled whether this server asks its clients for credentials */
    public static ShardGroupAccountSync start(
            AccountAuthenticator accounts, boolean enabled, ShardGroupRpcClient rpcClient) {
        ShardGroupAccountSync copy = new ShardGroupAccountSync(accounts, enabled, rpcClient);
        rpcClient.on(COMPARE, copy::handleCompare);
        rpcClient.on(READ, copy::handleRead);
        rpcClient.on(WRITE, copy::handleWrite);
        accounts.changes().syncWith(copy);
        var _ = rpcClient.run(copy::follow);
        return copy;
    }

    // The first group

    /** Whether clients need credentials. */
    private boolean requiresAuth() {
        return enabled && !accounts.guest().isValid();
    }

    @Override
    public void offer(DataOutputStream out) throws IOException {
        out.writeBoolean(enabled);
        out.writeUTF(accounts.issuers().ofAdminKey());
        out.writeBoolean(requiresAuth());
    }

    private Body handleCompare(DataInputStream in) throws IOException, InterruptedException {
        long digest = accounts.directory().digest();
        boolean closed = requiresAuth();
        String secret = accounts.tokens().secret();
        boolean hasSecret = in.readUTF().equals(SecretHashes.fingerprint(secret));
        if (in.readBoolean() != closed) {
            // A former leader must not disable authentication in the other groups.
            rpcClient.awaitCommitted();
        }
        return out -> {
            out.writeLong(digest);
            out.writeBoolean(closed);
            ShardGroupRpcCodec.write(out, hasSecret ? "" : secret);
        };
    }

    /**
     * Returns the records that the other group lacks, whether these are all, and the hashes of those that it has too
     * many.
     */
    private Body handleRead(DataInputStream in) throws IOException, InterruptedException {
        Set<Long> surplus = readHashes(in);
        Map<String, String> missing = new HashMap<>();
        long chars = 0;
        for (Map.Entry<String, Stored> each : accounts.store().all().entrySet()) {
            String json = each.getValue().json();
            if (AccountDirectory.isAccount(each.getKey())
                    && !surplus.remove(AccountDirectory.hash(each.getKey(), json))
                    && chars < ANSWER_CHARS_MAX) {
                missing.put(each.getKey(), json);
                chars += each.getKey().length() + json.length();
            }
        }
        boolean complete = chars < ANSWER_CHARS_MAX;
        rpcClient.awaitCommitted();
        return out -> {
            ShardGroupRpcCodec.write(out, missing);
            out.writeBoolean(complete);
            writeHashes(out, surplus);
        };
    }

    private Body handleWrite(DataInputStream in) throws IOException, InterruptedException {
        long digest = in.readLong();
        String record = in.readUTF();
        String json = ShardGroupRpcCodec.text(in);
        GlobalStateSync.await(accounts.changes().applyForwarded(digest, record, json.isEmpty() ? null : json));
        return Body.NONE;
    }

    // The other groups

    @Override
    public void accept(DataInputStream in, boolean joins) throws IOException, InterruptedException {
        boolean required = in.readBoolean();
        boolean hasSameKey = in.readUTF().equals(accounts.issuers().ofAdminKey());
        if (required && !enabled) {
            throw new RpcRefusedException(
                    "these servers let everybody in, and the cluster does not; start them with auth.enabled: true");
        }
        if (required && !hasSameKey) {
            throw new RpcRefusedException("these servers need the same key of the administrator as the cluster, or"
                    + " none if it has none; see auth.admin_key_file");
        }
        if (joins) {
            storeAuthRequired(in.readBoolean());
        }
    }

    /** Whether another group is authoritative. */
    boolean follows() {
        return node.groups().self() != ShardGroupTopology.FIRST;
    }

    private void follow() throws InterruptedException {
        boolean current = true;
        ShardGroupHints.PollSchedule schedule = rpcClient.hints().schedule(ShardGroupTopology.FIRST);
        while (true) {
            Thread.sleep(INTERVAL_MILLIS);
            schedule.begin();
            if (follows() && node.role() == io.synap.server.core.node.ReplicationRole.PRIMARY) {
                try {
                    GlobalStateSync.await(accounts.changes().refresh());
                    schedule.complete();
                    current = true;
                } catch (IOException | RuntimeException failed) {
                    if (current) {
                        LOG.warn("account sync to this shard group failed: {}", failed.getMessage());
                    }
                    current = false;
                }
            }
        }
    }

    /** Copies the accounts of the first group. No change runs meanwhile. */
    CompletionStage<Void> refresh() {
        return runAsync(() -> {
            DataInputStream answer = callFirstGroup(COMPARE, out -> {
                out.writeUTF(SecretHashes.fingerprint(accounts.tokens().secret()));
                out.writeBoolean(accounts.directory().requiresAuth());
            });
            long digest = answer.readLong();
            boolean closed = answer.readBoolean();
            String secret = ShardGroupRpcCodec.text(answer);
            if (!secret.isEmpty()) {
                accounts.tokens().use(secret);
            }
            storeAuthRequired(closed || accounts.directory().requiresAuth());
            boolean complete = digest == accounts.directory().digest();
            while (!complete) {
                complete = copy();
            }
            storeAuthRequired(closed);
        });
    }

    /** Returns false if there is more. */
    private boolean copy() throws IOException, InterruptedException {
        Map<String, Long> known = accounts.directory().hashes();
        DataInputStream answer = callFirstGroup(READ, out -> writeHashes(out, known.values()));
        Map<String, String> missing = ShardGroupRpcCodec.texts(answer);
        boolean complete = answer.readBoolean();
        Set<Long> surplus = readHashes(answer);
        // Without accounts this group could be open for a moment, so removals come last.
        for (Map.Entry<String, String> each : missing.entrySet()) {
            store(each.getKey(), each.getValue());
        }
        for (Map.Entry<String, Long> each : known.entrySet()) {
            if (complete && surplus.contains(each.getValue()) && !missing.containsKey(each.getKey())) {
                store(each.getKey(), null);
            }
        }
        return complete;
    }

    /**
     * Lets the first group write or remove a record, and does the same here. Fails with VERSION_MISMATCH if that group has other
     * accounts by now.
     */
    CompletionStage<Void> write(String record, @Nullable String json) {
        return runAsync(() -> {
            try {
                var _ = rpcClient.call(ShardGroupTopology.FIRST, WRITE, out -> {
                    out.writeLong(accounts.directory().digest());
                    out.writeUTF(record);
                    ShardGroupRpcCodec.write(out, json == null ? "" : json);
                });
            } catch (IOException unknown) {
                throw new SynapException(
                        ErrorCode.LEADER_LOST,
                        "group 1 has not answered, and may have made the change: " + unknown.getMessage());
            }
            store(record, json);
        });
    }

    private void storeAuthRequired(boolean closed) throws IOException, InterruptedException {
        if (closed != accounts.directory().requiresAuth()) {
            store(AccountDirectory.CLOSED, closed ? "{}" : null);
        }
    }

    private void store(String record, @Nullable String json) throws IOException, InterruptedException {
        GlobalStateSync.await(accounts.store().write(record, SystemRecordService.ANY_VERSION, json));
    }

    private DataInputStream callFirstGroup(String kind, Body body) throws InterruptedException {
        return rpcClient.callWithRetry(() -> ShardGroupTopology.FIRST, ASK_MILLIS_MAX, kind, body);
    }

    private interface Steps {
        void run() throws IOException, InterruptedException;
    }

    private CompletionStage<Void> runAsync(Steps steps) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        boolean runs = rpcClient.run(() -> {
            try {
                steps.run();
                done.complete(null);
            } catch (IOException | RuntimeException failed) {
                done.completeExceptionally(failed);
            } catch (InterruptedException stopping) {
                done.completeExceptionally(new SynapException(ErrorCode.SHUTTING_DOWN));
            }
        });
        return runs ? done : CompletableFuture.failedStage(new SynapException(ErrorCode.SHUTTING_DOWN));
    }

    private static void writeHashes(DataOutputStream out, Collection<Long> hashes) throws IOException {
        out.writeInt(hashes.size());
        for (long each : hashes) {
            out.writeLong(each);
        }
    }

    private static Set<Long> readHashes(DataInputStream in) throws IOException {
        Set<Long> hashes = new HashSet<>();
        for (int left = in.readInt(); left > 0; left--) {
            hashes.add(in.readLong());
        }
        return hashes;
    }
}
