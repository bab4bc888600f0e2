package io.synap.client.transaction;

import io.synap.client.error.FailedCondition;
import io.synap.client.error.SynapClientException;
import io.synap.client.wire.Frames;
import io.synap.client.wire.Value;
import io.synap.client.wire.WireValue;
import io.synap.protocol.error.ErrorCode;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.OptionalInt;

/** Decodes the reply of {@code transaction.run}. Stateless. */
final class TransactionReply {
    private TransactionReply() {}

    /** @throws SynapClientException TRANSACTION_ABORTED */
    static List<Value> results(WireValue payload) {
        Value reply = new Value.Structure(payload.tree().members());
        if (!reply.get("success").flag()) {
            throw SynapClientException.aborted(reply.get("message").text(), condition(reply.get("failed_condition")));
        }
        return reply.get("results").elements();
    }

    /** Returns the result of a command in the form that it has outside a transaction. */
    static WireValue payload(Value result) {
        byte[] encoded = Base64.getDecoder().decode(result.text());
        return Frames.payload(encoded, encoded.length);
    }

    /** Replaces the error with which a server without rollback refuses a transaction. */
    static SynapClientException explain(SynapClientException error) {
        boolean isOfOldServer = error.failedStep().isEmpty()
                && (error.is(ErrorCode.UNKNOWN_COMMAND) || error.detail().contains("cannot be part of a transaction"));
        if (!isOfOldServer) {
            return error;
        }
        return SynapClientException.ofServer(
                error.code(),
                "a transaction needs a server newer than 1.2, which can roll it back (" + error.detail() + ")");
    }

    private static FailedCondition condition(Value sent) {
        Value step = sent.get("step");
        return new FailedCondition(
                sent.get("type").text(),
                step.isNull() ? OptionalInt.empty() : OptionalInt.of(Math.toIntExact(step.integer())),
                first(sent, "key", "group_id", "room", "queue").textIfAny().orElse(""),
                first(sent, "field", "partition_id", "receipt").textIfAny(),
                first(sent, "version", "next_offset", "committed_offset").integerIfAny());
    }

    private static Value first(Value object, String... names) {
        return Arrays.stream(names)
                .map(object::get)
                .filter(each -> !each.isNull())
                .findFirst()
                .orElse(Value.nothing());
    }
}
