package io.synap.server.data.queue;

import io.synap.engine.family.OperationOutcome;
import io.synap.engine.queue.QueueMessageBlock;
import io.synap.engine.queue.QueueMessageState;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.memory.NativeRange;
import io.synap.protocol.operation.DeathReason;
import io.synap.server.core.node.ShardAccessor;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Commands that list, show, publish again and remove dead letters. Confined to one event loop. */
final class RespQueueDeadLetterCommands {
    private static final int LIST_COUNT = 100;
    /** Fields in the replies to both QDEAD and QDEADGET. */
    private static final int COMMON_FIELDS = 10;

    private final QueueService queues;
    private final QueueMessageCopyBuffer letters;
    private final DeliveryReceiptParser receipt = new DeliveryReceiptParser();
    private final Filter filter = new Filter();

    RespQueueDeadLetterCommands(QueueService queues, QueueMessageCopyBuffer letters) {
        this.queues = queues;
        this.letters = letters;
    }

    void register(RespCommandTable table) {
        table.add(QueueDescriptors.DEAD, this::list);
        table.add(QueueDescriptors.DEADGET, this::get);
        table.add(QueueDescriptors.REDRIVE, this::redrive);
        table.add(QueueDescriptors.REMOVE, this::remove);
    }

    private void list(RespCommandContext call) {
        int count = LIST_COUNT;
        long cursor = 0;
        for (int i = 2; i < call.count(); i += 2) {
            boolean more = i + 1 < call.count();
            if (more && call.is(i, "CURSOR")) {
                cursor = call.integerOr(i + 1, -1);
                if (cursor < 0) {
                    throw new SynapException(ErrorCode.INVALID_CURSOR);
                }
            } else if (more && call.is(i, "COUNT")) {
                count = RespQueueAdminCommands.count(call, i + 1);
            } else {
                throw RespCommandContext.syntax();
            }
        }
        long next = QueueMessagePager.deadLetters(queues, call.nameAt(1), cursor, count, letters);
        call.reply().array(2);
        call.reply().decimal(next);
        call.reply().array(letters.count());
        for (int i = 0; i < letters.count(); i++) {
            call.reply().map(COMMON_FIELDS);
            common(call, letters.message(i));
        }
    }

    private void get(RespCommandContext call) {
        long id = receipt.parse(call.argument(2)).id();
        letters.clear();
        boolean found = queues.message(call.nameAt(1), id, letters);
        if (!found || QueueMessageBlock.state(letters.message(0)) != QueueMessageState.DEAD) {
            letters.clear();
            throw new SynapException(ErrorCode.MESSAGE_NOT_FOUND);
        }
        long letter = letters.message(0);
        RespReplyEncoder reply = call.reply();
        reply.map(COMMON_FIELDS + QueueMessageField.STORED_TEXTS + 3);
        common(call, letter);
        reply.bulk("payload");
        RespQueueReceiveCommand.payload(reply, letters, 0);
        QueueMessageField.visitTexts(letter, (name, address, length) -> {
            reply.bulk(name);
            reply.bulk(address, length);
        });
        reply.bulk("headers");
        RespQueueReceiveCommand.headers(reply, letter);
        reply.bulk("history");
        history(call, letter);
    }

    private static void common(RespCommandContext call, long letter) {
        RespReplyEncoder reply = call.reply();
        ShardAccessor access = call.access();
        DeathReason reason = QueueMessageBlock.deathReason(letter);
        reply.bulk("id");
        reply.decimal(QueueMessageBlock.id(letter));
        reply.bulk("reason");
        reply.bulk(reason == null ? "" : reason.text());
        reply.bulk("error");
        reply.bulk(QueueMessageBlock.lastError(letter), QueueMessageBlock.lastErrorLength(letter));
        integer(reply, "deaths", QueueMessageBlock.deaths(letter));
        integer(reply, "deliveries", QueueMessageBlock.deliveriesTotal(letter));
        integer(reply, "priority", QueueMessageBlock.priority(letter));
        integer(reply, "published_ms", access.toWall(QueueMessageBlock.publishedMillis(letter)));
        integer(reply, "first_died_ms", access.toWall(QueueMessageBlock.firstDiedMillis(letter)));
        integer(reply, "last_died_ms", access.toWall(QueueMessageBlock.lastDiedMillis(letter)));
        integer(reply, "payload_length", QueueMessageBlock.payloadLength(letter));
    }

    private static void integer(RespReplyEncoder reply, String name, long value) {
        reply.bulk(name);
        reply.integer(value);
    }

    /** Writes the events, the oldest first, each as {@code [event, milliseconds since 1970, delivery]}. */
    private static void history(RespCommandContext call, long letter) {
        RespReplyEncoder reply = call.reply();
        int[] count = new int[1];
        QueueMessageBlock.history(letter, (event, atMillis, delivery) -> count[0]++);
        reply.array(count[0]);
        QueueMessageBlock.history(letter, (event, atMillis, delivery) -> {
            reply.array(3);
            reply.bulk(event.text());
            reply.integer(call.access().toWall(atMillis));
            reply.integer(delivery);
        });
    }

    private void remove(RespCommandContext call) {
        queues.beginRemove(call.nameAt(1), false);
        addMessages(call, 2);
        RespQueueAckCommands.reply(call, queues.settle());
    }

    private void addMessages(RespCommandContext call, int from) {
        for (int i = from; i < call.count(); i++) {
            queues.addId(receipt.parse(call.argument(i)).id());
        }
    }

    private void redrive(RespCommandContext call) {
        if (call.count() > 3 && call.is(2, "ID")) {
            queues.beginRedrive(call.nameAt(1));
            addMessages(call, 3);
            RespQueueAckCommands.reply(call, queues.settle());
            return;
        }
        if (call.count() == 3 && call.is(2, "STOP")) {
            RespQueueAdminCommands.number(call, queues.endRedrive(call.nameAt(1)));
            return;
        }
        filter.parse(call);
        OperationOutcome outcome =
                queues.redriveMatching(call.nameAt(1), filter.reason, filter.error, 0, 0, filter.count, filter.rate);
        RespQueueAdminCommands.number(call, outcome);
    }

    /** The options of QREDRIVE. */
    private static final class Filter {
        private @Nullable DeathReason reason;
        /** A substring of the last error; null for any. */
        private @Nullable NativeRange error;

        private long count;
        private int rate;

        void parse(RespCommandContext call) {
            reason = null;
            error = null;
            count = 0;
            rate = 0;
            for (int i = 2; i < call.count(); i += 2) {
                boolean more = i + 1 < call.count();
                if (more && call.is(i, "REASON")) {
                    reason = reason(call.text(i + 1));
                } else if (more && call.is(i, "ERROR")) {
                    error = call.argument(i + 1);
                } else if (more && call.is(i, "COUNT")) {
                    count = call.integer(i + 1);
                } else if (more && call.is(i, "RATE")) {
                    rate = call.smallInteger(i + 1);
                } else {
                    throw RespCommandContext.syntax();
                }
            }
        }

        private static DeathReason reason(String text) {
            DeathReason known = DeathReason.ofText(text.toLowerCase(Locale.ROOT));
            if (known == null) {
                throw RespCommandContext.error("REASON must be rejected, expired, max_deliveries or max_length");
            }
            return known;
        }
    }
}
