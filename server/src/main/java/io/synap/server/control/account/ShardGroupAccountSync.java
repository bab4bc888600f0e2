package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.cluster.sharding.GlobalStateSync;
import io.synap.server.cluster.sharding.RpcRefusedException;
import io.synap.server.cluster.sharding.ShardGroupHints;
import io.synap.server.cluster.sharding.ShardGroupJoinCheck;
import io.synap.server.cluster.sharding.ShardGroupRpcClient;
import io.synap.server.control.account.AccountRpcs.AccountBatch;
import io.synap.server.control.account.AccountRpcs.AccountSummary;
import io.synap.server.control.account.AccountRpcs.CompareAccountsRequest;
import io.synap.server.control.account.AccountRpcs.WriteAccountRequest;
import io.synap.server.control.account.AccountStore.Stored;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.node.SystemRecordService;
import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.topology.RequestEffects;
import io.synap.server.core.topology.ShardGroupTopology;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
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
 * <p>Group 1 is authoritative. The leader of every other group polls it for differences, periodically and before each
 * change. That leader validates a change against its local copy and forwards it. Group 1 stores the change only if its
 * accounts still match that copy.
 */
public final class ShardGroupAccountSync implements ShardGroupJoinCheck {

    private static final Logger LOG = LoggerFactory.getLogger(ShardGroupAccountSync.class);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);
    private static final long RPC_TIMEOUT_MILLIS = 4_000;
    private static final int BATCH_CHARS_TARGET = 1 << 20;

    private final AccountAuthenticator authenticator;
    private final boolean authEnabled;
    private final ShardGroupRpcClient rpcClient;
    private final DataNode node;

    private ShardGroupAccountSync(
            AccountAuthenticator authenticator, boolean authEnabled, ShardGroupRpcClient rpcClient) {
        this.authenticator = authenticator;
        this.authEnabled = authEnabled;
        this.rpcClient = rpcClient;
        this.node = rpcClient.node();
    }

    /**
     * Registers the RPC handlers and starts the sync loop.
     *
     * @param authEnabled whether authentication is enabled on this server
     */
    public static ShardGroupAccountSync start(
            AccountAuthenticator authenticator, boolean authEnabled, ShardGroupRpcClient rpcClient) {
        ShardGroupAccountSync sync = new ShardGroupAccountSync(authenticator, authEnabled, rpcClient);
        rpcClient.registerHandler(AccountRpcs.COMPARE, sync::handleCompare);
        rpcClient.registerHandler(AccountRpcs.READ, sync::handleRead);
        rpcClient.registerHandler(AccountRpcs.WRITE, sync::handleWrite);
        authenticator.writer().setAccountSync(sync);
        var _ = rpcClient.tryRunInBackground(sync::runSyncLoop);
        return sync;
    }

    // Methods that run on the leader of group 1.

    /** Whether clients need credentials. */
    private boolean requiresAuth() {
        return authEnabled && !authenticator.guest().isValid();
    }

    /** Returns the authentication settings that a joining shard group must match. */
    @Override
    public Requirements offer() {
        return new Requirements(authEnabled, authenticator.issuers().adminKeyIssuerId(), requiresAuth());
    }

    private AccountSummary handleCompare(CompareAccountsRequest request) throws IOException, InterruptedException {
        long digest = authenticator.directory().digest();
        boolean authRequired = requiresAuth();
        String secret = authenticator.jwtCodec().secret();
        boolean callerHasSecret = request.secretFingerprint().equals(SecretHashes.fingerprint(secret));
        if (request.authRequired() != authRequired) {
            // Confirm leadership before reporting a change, so that a stale leader cannot disable authentication in the
            // other groups.
            rpcClient.awaitCommitted();
        }
        return new AccountSummary(digest, authRequired, callerHasSecret ? "" : secret);
    }

    private AccountBatch handleRead(List<Long> callerHashes) throws IOException, InterruptedException {
        // Start with the hashes of all the caller's records, and remove each that also exists here. The rest is
        // obsolete.
        Set<Long> obsoleteHashes = new HashSet<>(callerHashes);
        Map<String, String> missing = new HashMap<>();
        long chars = 0;
        for (Map.Entry<String, Stored> entry : authenticator.store().all().entrySet()) {
            String json = entry.getValue().json();
            if (AccountDirectory.isAccount(entry.getKey())
                    && !obsoleteHashes.remove(AccountDirectory.hash(entry.getKey(), json))
                    && chars < BATCH_CHARS_TARGET) {
                missing.put(entry.getKey(), json);
                chars += entry.getKey().length() + json.length();
            }
        }
        // A full batch may have omitted records. Wait for the Raft commit before responding, so that no uncommitted
        // record is copied.
        boolean complete = chars < BATCH_CHARS_TARGET;
        rpcClient.awaitCommitted();
        return new AccountBatch(missing, complete, List.copyOf(obsoleteHashes));
    }

    /** Applies a change forwarded by another group. */
    private NoBody handleWrite(WriteAccountRequest request) throws IOException, InterruptedException {
        String json = request.json().isEmpty() ? null : request.json();
        GlobalStateSync.await(
                authenticator.writer().applyForwarded(request.expectedDigest(), request.recordName(), json));
        return NoBody.INSTANCE;
    }

    // Methods that run on the leaders of the other groups.

    @Override
    public void accept(Requirements cluster, boolean isJoining) throws IOException, InterruptedException {
        boolean hasSameAdminKey =
                cluster.adminKeyIssuerId().equals(authenticator.issuers().adminKeyIssuerId());
        if (cluster.authEnabled() && !authEnabled) {
            throw new RpcRefusedException(
                    "these servers have authentication disabled, but the cluster requires it; start them with"
                            + " auth.enabled: true");
        }
        if (cluster.authEnabled() && !hasSameAdminKey) {
            throw new RpcRefusedException("these servers need the same key of the administrator as the cluster, or"
                    + " none if it has none; see auth.admin_key_file");
        }
        AccountDirectory accounts = authenticator.directory();
        if (!accounts.isEmpty() || accounts.roles().size() > UserRole.BUILT_IN.size()) {
            throw new RpcRefusedException("these servers have users, API keys or roles, which those of the cluster"
                    + " would replace; start them with empty folders");
        }
        if (isJoining) {
            storeAuthRequired(cluster.requiresAuth());
        }
    }

    /** Whether this server is outside group 1, and therefore has only a copy of the accounts. */
    boolean isOutsideFirstGroup() {
        return node.groups().ownGroup() != ShardGroupTopology.FIRST;
    }

    /** Polls group 1 while this server leads another group. Only the first of consecutive failures is logged. */
    private void runSyncLoop() throws InterruptedException {
        boolean wasInSync = true;
        ShardGroupHints.PollSchedule schedule = rpcClient.hints().schedule(ShardGroupTopology.FIRST);
        while (true) {
            node.scheduler().sleep(POLL_INTERVAL);
            // This blocks until a poll is due. A poll that is not marked complete is repeated.
            schedule.begin();
            if (isOutsideFirstGroup() && node.role() == io.synap.server.core.node.ReplicationRole.PRIMARY) {
                try {
                    GlobalStateSync.await(authenticator.writer().pullFromFirstGroup());
                    schedule.complete();
                    wasInSync = true;
                } catch (IOException | RuntimeException e) {
                    node.scheduler().reportIfUnexpected("synap-account-sync", e);
                    if (wasInSync) {
                        LOG.warn("account sync to this shard group failed: {}", e.getMessage());
                    }
                    wasInSync = false;
                }
            }
        }
    }

    /** Pulls the accounts from group 1. The caller ensures that no account change runs concurrently. */
    CompletionStage<Void> pullFromFirstGroup() {
        return runAsync(RequestEffects.NONE, () -> {
            AccountSummary summary = callFirstGroup(
                    AccountRpcs.COMPARE,
                    new CompareAccountsRequest(
                            SecretHashes.fingerprint(authenticator.jwtCodec().secret()),
                            authenticator.directory().requiresAuth()));
            boolean authRequired = summary.authRequired();
            String secret = summary.secret();
            if (!secret.isEmpty()) {
                authenticator.jwtCodec().setSecret(secret);
            }
            // Enable the authentication requirement before pulling, but disable it only afterwards, so that an
            // incomplete copy never admits unauthenticated clients.
            storeAuthRequired(authRequired || authenticator.directory().requiresAuth());
            boolean complete = summary.digest() == authenticator.directory().digest();
            while (!complete) {
                complete = pullBatch();
            }
            storeAuthRequired(authRequired);
        });
    }

    /** Pulls one batch of records, and returns false if more remain. */
    private boolean pullBatch() throws IOException, InterruptedException {
        Map<String, Long> localHashes = authenticator.directory().hashes();
        AccountBatch batch = callFirstGroup(AccountRpcs.READ, List.copyOf(localHashes.values()));
        Map<String, String> missing = batch.missing();
        boolean complete = batch.isComplete();
        Set<Long> obsoleteHashes = new HashSet<>(batch.obsoleteHashes());
        // Apply removals last: a group that briefly had no accounts could admit unauthenticated clients.
        for (Map.Entry<String, String> entry : missing.entrySet()) {
            storeLocally(entry.getKey(), entry.getValue());
        }
        for (Map.Entry<String, Long> entry : localHashes.entrySet()) {
            if (complete && obsoleteHashes.contains(entry.getValue()) && !missing.containsKey(entry.getKey())) {
                storeLocally(entry.getKey(), null);
            }
        }
        return complete;
    }

    /**
     * Writes or removes a record in group 1, and then locally. Fails with VERSION_MISMATCH if group 1's accounts differ
     * from the local copy.
     */
    CompletionStage<Void> writeThroughFirstGroup(RequestEffects effects, String recordName, @Nullable String json) {
        return runAsync(effects, () -> {
            try {
                var _ = rpcClient.call(
                        ShardGroupTopology.FIRST,
                        AccountRpcs.WRITE,
                        new WriteAccountRequest(
                                authenticator.directory().digest(), recordName, json == null ? "" : json));
            } catch (IOException e) {
                throw new SynapException(ErrorCode.NO_LEADER, "group 1 does not answer: " + e.getMessage());
            }
            try {
                storeLocally(recordName, json);
            } catch (SynapException e) {
                throw effects.errorOfStep(e, "group 1 has made the change, but this group may not have copied it yet");
            }
        });
    }

    private void storeAuthRequired(boolean authRequired) throws IOException, InterruptedException {
        if (authRequired != authenticator.directory().requiresAuth()) {
            storeLocally(AccountDirectory.AUTH_REQUIRED_RECORD, authRequired ? "{}" : null);
        }
    }

    /**
     * Writes a record to this group's copy regardless of its version, or deletes it if {@code json} is null. Blocks
     * until done.
     */
    private void storeLocally(String recordName, @Nullable String json) throws IOException, InterruptedException {
        GlobalStateSync.await(authenticator.store().write(recordName, SystemRecordService.ANY_VERSION, json));
    }

    private <Q, R> R callFirstGroup(ShardGroupRpc<Q, R> rpc, Q request) throws InterruptedException {
        return rpcClient.callWithRetry(() -> ShardGroupTopology.FIRST, RPC_TIMEOUT_MILLIS, rpc, () -> request);
    }

    private interface BlockingTask {
        void run() throws IOException, InterruptedException;
    }

    private CompletionStage<Void> runAsync(RequestEffects effects, BlockingTask task) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        boolean isSubmitted = rpcClient.tryRunInBackground(() -> {
            try (var _ = effects.bindToThread()) {
                task.run();
                result.complete(null);
            } catch (IOException e) {
                result.completeExceptionally(new SynapException(ErrorCode.NO_LEADER, String.valueOf(e.getMessage())));
            } catch (RuntimeException e) {
                result.completeExceptionally(e);
            } catch (InterruptedException e) {
                result.completeExceptionally(new SynapException(ErrorCode.SHUTTING_DOWN));
            }
        });
        return isSubmitted ? result : CompletableFuture.failedStage(new SynapException(ErrorCode.SHUTTING_DOWN));
    }
}
