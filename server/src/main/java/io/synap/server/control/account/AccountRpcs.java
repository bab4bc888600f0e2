package io.synap.server.control.account;

import static io.synap.server.core.rpc.RpcCodec.BOOLEAN;
import static io.synap.server.core.rpc.RpcCodec.INT64;
import static io.synap.server.core.rpc.RpcCodec.NO_BODY;
import static io.synap.server.core.rpc.RpcCodec.SHORT_STRING;
import static io.synap.server.core.rpc.RpcCodec.STRING;
import static io.synap.server.core.rpc.RpcCodec.STRING_MAP;
import static io.synap.server.core.rpc.RpcCodec.fields;

import io.synap.server.core.rpc.NoBody;
import io.synap.server.core.rpc.ShardGroupRpc;
import io.synap.server.core.rpc.ShardGroupRpc.Effect;
import io.synap.server.core.rpc.ShardGroupRpc.Idempotence;
import java.util.List;
import java.util.Map;

/** The RPCs with which other shard groups read and change the accounts of group 1. Stateless. */
final class AccountRpcs {
    /** The fingerprint of the caller's JWT signing secret, and its copy of the authentication requirement. */
    record CompareAccountsRequest(String secretFingerprint, boolean authRequired) {}

    /**
     * A summary of the accounts.
     *
     * @param secret the JWT signing secret; empty if the caller already has it
     */
    record AccountSummary(long digest, boolean authRequired, String secret) {
        /** Omits the secret. */
        @Override
        public String toString() {
            return "AccountSummary[digest=" + digest + ", authRequired=" + authRequired + "]";
        }
    }

    /**
     * The differences to the caller's accounts.
     *
     * @param missing the JSON of records that the caller lacks, by record name
     * @param isComplete whether no further records are missing
     */
    record AccountBatch(Map<String, String> missing, boolean isComplete, List<Long> obsoleteHashes) {}

    /**
     * A compare-and-set of one record.
     *
     * @param json empty for a deletion
     */
    record WriteAccountRequest(long expectedDigest, String recordName, String json) {}

    static final ShardGroupRpc<CompareAccountsRequest, AccountSummary> COMPARE = ShardGroupRpc.of(
            "compare accounts",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            fields(CompareAccountsRequest.class, SHORT_STRING, BOOLEAN),
            fields(AccountSummary.class, INT64, BOOLEAN, STRING));

    /** The request has the hashes of all the caller's records. */
    static final ShardGroupRpc<List<Long>, AccountBatch> READ = ShardGroupRpc.of(
            "read accounts",
            Effect.NONE,
            Idempotence.IDEMPOTENT,
            INT64.list(),
            fields(AccountBatch.class, STRING_MAP, BOOLEAN, INT64.list()));

    static final ShardGroupRpc<WriteAccountRequest, NoBody> WRITE = ShardGroupRpc.of(
            "write account",
            Effect.WRITE,
            Idempotence.AT_MOST_ONCE,
            fields(WriteAccountRequest.class, INT64, SHORT_STRING, STRING),
            NO_BODY);

    private AccountRpcs() {}
}
