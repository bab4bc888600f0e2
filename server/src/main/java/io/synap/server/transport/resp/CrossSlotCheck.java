package io.synap.server.transport.resp;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;
import io.synap.server.transport.resp.key.RespKeyArguments;

/**
 * Redis Cluster's rule that the keys of a command, a transaction or a script have one slot. It applies to clients that
 * {@link RespClientState#isClusterAware}; for others the keys only have to be in one group. Stateless.
 */
public final class CrossSlotCheck {
    /** In place of a slot, for no keys. */
    public static final int NONE = -1;

    /** In place of a slot, for keys in more than one. */
    public static final int SEVERAL = -2;

    private CrossSlotCheck() {}

    /**
     * Checks a command of a connection. Commands of a transaction that only differ from each other are refused at EXEC.
     *
     * @throws SynapException CROSS_SLOT
     */
    static void check(RespClientState client, RespCommandEntry command, RespArguments arguments) {
        MultiExecTransaction transaction = client.transaction();
        if (!command.accepts(arguments.count())
                || (transaction == null && command.spec().keys().isAtMostOne())) {
            return;
        }
        int slot = of(command, arguments);
        if (transaction != null && !transaction.hasFailed()) {
            if (command.isExec()) {
                slot = transaction.slot();
            } else if (command.isQueued(client)) {
                transaction.slot(both(transaction.slot(), slot));
            }
        }
        if (slot == SEVERAL) {
            throw refusal();
        }
    }

    /** The error in Redis' format. */
    static SynapException refusal() {
        return new SynapException(ErrorCode.CROSS_SLOT, "Keys in request don't hash to the same slot");
    }

    /** The slot of the keys of a command. */
    public static int of(RespCommandEntry command, RespArguments arguments) {
        return (int) RespKeyArguments.foldKeys(
                command.spec().keys(),
                arguments,
                0,
                NONE,
                (slot, words, key) -> both((int) slot, HashSlots.slotOf(words.address(key), words.length(key))));
    }

    /** The slot of two sets of keys together. */
    public static int both(int one, int other) {
        if (one == NONE || one == other) {
            return other;
        }
        return other == NONE ? one : SEVERAL;
    }
}
