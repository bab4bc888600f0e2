package io.synap.server.transport.resp;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.resp.RespArguments;

/**
 * Enforces the Redis Cluster rule that all keys of a command, a transaction or a script hash to one slot. The rule
 * applies only to {@linkplain RespClientState#isClusterAware cluster-aware} clients; the keys of other clients only
 * have to be in one shard group. Stateless.
 */
public final class CrossSlotCheck {
    /** The slot value that means "no keys". */
    public static final int NONE = -1;

    /** The slot value that means "the keys hash to more than one slot". */
    public static final int SEVERAL = -2;

    private CrossSlotCheck() {}

    /**
     * Checks the keys of a command. A transaction whose commands each have a single slot, but not the same one, is
     * refused at EXEC.
     *
     * @throws SynapException CROSS_SLOT
     */
    static void check(RespClientState client, RespCommandEntry command, RespArguments arguments) {
        MultiExecTransaction transaction = client.transaction();
        if (!command.acceptsArgumentCount(arguments.count())
                || (transaction == null && command.spec().keys().hasAtMostOneKey())) {
            return;
        }
        int slot = slotOf(command, arguments);
        if (transaction != null && !transaction.hasFailed()) {
            if (command.isExec()) {
                slot = transaction.slot();
            } else if (command.isQueued(client)) {
                transaction.setSlot(merge(transaction.slot(), slot));
            }
        }
        if (slot == SEVERAL) {
            throw crossSlotError();
        }
    }

    /** Returns the CROSSSLOT error with Redis's text. */
    static SynapException crossSlotError() {
        return new SynapException(ErrorCode.CROSS_SLOT, "Keys in request don't hash to the same slot");
    }

    /** Returns the slot of a command's keys, or {@link #NONE} or {@link #SEVERAL}. */
    public static int slotOf(RespCommandEntry command, RespArguments arguments) {
        return (int) command.spec()
                .keys()
                .fold(
                        arguments,
                        0,
                        NONE,
                        (slot, words, key) ->
                                merge((int) slot, HashSlots.slotOf(words.address(key), words.length(key))));
    }

    /** Returns the slot of the union of two key sets, given the slot of each set. */
    public static int merge(int first, int second) {
        if (first == NONE || first == second) {
            return second;
        }
        return second == NONE ? first : SEVERAL;
    }
}
