package io.synap.server.data.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.memory.RawMemory;

/**
 * Parses receipts: {@code <message id>-<delivery number>}, or only a message ID, which stands for the message's current
 * delivery. Confined to its owner, which reuses it.
 */
public final class DeliveryReceiptParser {
    /** Enough digits for a message ID, which has 53 bits. */
    private static final int ID_DIGITS_MAX = 16;

    private static final int DELIVERY_DIGITS_MAX = 10;

    private long id;
    private int delivery;

    /**
     * Parses a receipt.
     *
     * @throws SynapException INVALID_ARGUMENT if it is malformed
     */
    public DeliveryReceiptParser parse(NativeRange text) {
        long address = text.address();
        int length = text.length();
        int dash = 0;
        while (dash < length && RawMemory.getByte(address + dash) != '-') {
            dash++;
        }
        id = parsePositive(address, dash, ID_DIGITS_MAX);
        delivery = 0;
        if (dash < length) {
            long value = parsePositive(address + dash + 1, length - dash - 1, DELIVERY_DIGITS_MAX);
            if (value > Integer.MAX_VALUE) {
                throw malformed();
            }
            delivery = (int) value;
        }
        return this;
    }

    public long id() {
        return id;
    }

    /** The delivery's number; 0 for the current one. */
    public int delivery() {
        return delivery;
    }

    private static long parsePositive(long address, int length, int digitsMax) {
        if (length == 0 || length > digitsMax) {
            throw malformed();
        }
        long number = 0;
        for (int i = 0; i < length; i++) {
            int digit = RawMemory.getByte(address + i) - '0';
            if (digit < 0 || digit > 9) {
                throw malformed();
            }
            number = 10 * number + digit;
        }
        if (number == 0) {
            throw malformed();
        }
        return number;
    }

    private static SynapException malformed() {
        return new SynapException(
                ErrorCode.INVALID_ARGUMENT, "a receipt is <message id>-<delivery number>, or a message id");
    }
}
