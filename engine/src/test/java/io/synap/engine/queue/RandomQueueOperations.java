package io.synap.engine.queue;

import io.synap.protocol.oplog.Bytes;
import io.synap.protocol.oplog.ImportedQueueMessage;
import io.synap.protocol.oplog.ImportedQueueMessage.Event;
import io.synap.protocol.oplog.ImportedQueueMessage.History;
import io.synap.protocol.oplog.ImportedQueueMessage.State;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.QueueMessageExtension;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.ConfigureMode;
import io.synap.protocol.oplog.QueueOperation.Message;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueOperation.Receipt;
import io.synap.protocol.oplog.QueueOperationCodec;
import io.synap.protocol.oplog.QueueOutcomeStatus;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.protocol.oplog.ShardControlOperation;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Random operations of every kind on one queue, as clients might send them that remember only a part of what they
 * received. The shares of messages with a message key and with a fairness key change from time to time, and are often 0.
 */
final class RandomQueueOperations {
    /** The number of message keys; see {@link #messageKey}. */
    static final int MESSAGE_KEYS = 100;

    private static final int KNOWN_MAX = 30;

    private final SplittableRandom random;
    private final boolean withRedrives;
    private final List<Receipt> known = new ArrayList<>();
    private final List<ImportedQueueMessage> imported = new ArrayList<>();
    private long published;
    private long highestId;
    private boolean hasLargeBatches;
    private int messageKeyPercent;
    private int fairnessKeyPercent;
    private int operationsUntilNextShares;

    long now = 1_000_000;

    RandomQueueOperations(SplittableRandom random, boolean withRedrives) {
        this.random = random;
        this.withRedrives = withRedrives;
    }

    /** Makes some batches large, so that the queue becomes deep. */
    RandomQueueOperations withLargeBatches() {
        hasLargeBatches = true;
        return this;
    }

    /** Adds delivered messages. */
    void received(List<QueueEngineFixture.Received> messages) {
        for (QueueEngineFixture.Received message : messages) {
            if (known.size() == KNOWN_MAX) {
                known.remove(random.nextInt(KNOWN_MAX));
            }
            known.add(message.receipt());
            highestId = Math.max(highestId, message.id());
        }
    }

    Operation next() {
        // Time usually advances, sometimes jumps, and sometimes seems to go back.
        now += random.nextInt(30) == 0 ? random.nextInt(800) - 50 : random.nextInt(6);
        if (operationsUntilNextShares-- == 0) {
            operationsUntilNextShares = random.nextInt(400);
            messageKeyPercent = 45 * random.nextInt(3);
            fairnessKeyPercent = 50 * random.nextInt(3);
        }
        if (random.nextInt(40) == 0) {
            return importBatch();
        }
        return random.nextInt(800) < messageKeyPercent ? keyOperation() : generalOperation();
    }

    /** Imports ids that are free, taken or ahead. Now and then it repeats the last messages, also as another source. */
    QueueOperation.Import importBatch() {
        if (imported.isEmpty() || random.nextInt(3) != 0) {
            imported.clear();
            long id = recentId();
            for (int i = random.nextInt(1, 6); i > 0; i--) {
                id += random.nextInt(1, 4);
                imported.add(importedMessage(id));
            }
        }
        return new QueueOperation.Import(
                QueueEngineFixture.name(),
                random.nextInt(3),
                imported.getLast().state().id(),
                List.copyOf(imported));
    }

    private ImportedQueueMessage importedMessage(long id) {
        Message base = message();
        QueueMessageExtension keys = base.extension();
        boolean hasKey = keys.key().length() > 0;
        boolean isDead = random.nextInt(3) == 0;
        int deliveries = random.nextInt(4);
        List<Event> events = new ArrayList<>();
        for (long left = isDead ? random.nextInt(1, 9) : upTo(2, 9); left > 0; left--) {
            events.add(new Event(random.nextInt(1, 8), now - 100 - left, deliveries));
        }
        State state = new State(
                id,
                isDead ? random.nextInt(1, 40) : 0,
                events.isEmpty() || random.nextBoolean() ? 0 : id + random.nextInt(9),
                now - 500,
                random.nextInt(4) == 0 ? now + random.nextInt(-100, 300) : 0,
                random.nextInt(4) == 0 ? now + random.nextInt(-100, 600) : 0,
                hasKey ? random.nextInt(2) * (now - 400) : 0,
                deliveries,
                random.nextInt(deliveries + 1),
                isDead && hasKey && random.nextBoolean(),
                isDead
                        ? new History(random.nextInt(1, 5), 2, now - 300, now - 100, events)
                        : new History(0, 0, 0, 0, events));
        Message message = new Message(
                base.payload(),
                random.nextInt(10),
                0,
                0,
                base.maxDeliveries(),
                Bytes.EMPTY,
                base.orderingKey(),
                base.headers(),
                new QueueMessageExtension(keys.key(), keys.fairnessKey(), keys.trusted(), keys.origin(), false, 0));
        return new ImportedQueueMessage(
                state, hasKey ? text("a", 40) : Bytes.EMPTY, events.isEmpty() ? Bytes.EMPTY : error(), message);
    }

    /** An operation that concerns message keys. */
    private QueueOperation keyOperation() {
        Bytes queue = QueueEngineFixture.name();
        return switch (random.nextInt(10)) {
            case 0, 1 -> new QueueOperation.Complete(queue, takeReceipt(), text("a", 40), result());
            case 2, 3 -> new QueueOperation.Annotate(queue, someReceipt(), text("a", 40), result());
            case 4, 5 ->
                new QueueOperation.Remove(queue, false, List.of(someReceipt().id(), recentId()));
            case 6, 7 ->
                new QueueOperation.Adopt(
                        queue,
                        random.nextBoolean() ? someReceipt().id() : recentId(),
                        Bytes.utf8(messageKey(random.nextInt(MESSAGE_KEYS))),
                        random.nextBoolean(),
                        text("o", 20),
                        text("a", 40),
                        random.nextInt(2) * (now - 10));
            case 8 -> storeOutcome();
            default -> {
                QueueSetting setting = oneOf(List.of(
                        QueueSetting.OUTCOMES_MAX,
                        QueueSetting.OUTCOME_TTL_MILLIS,
                        QueueSetting.OUTCOME_BYTES_MAX,
                        QueueSetting.FAIRNESS_IN_FLIGHT_MAX));
                yield new QueueOperation.Configure(queue, ConfigureMode.EITHER, Map.of(setting, value(setting)));
            }
        };
    }

    private QueueOperation storeOutcome() {
        return new QueueOperation.StoreOutcome(
                QueueEngineFixture.name(),
                Bytes.utf8(messageKey(random.nextInt(MESSAGE_KEYS))),
                oneOf(List.of(QueueOutcomeStatus.values())),
                random.nextInt(2) * recentId(),
                random.nextInt(4),
                now - 500,
                random.nextInt(2) * (now - 400),
                now + random.nextInt(-300, 50),
                error(),
                random.nextBoolean() ? List.of() : List.of(new QueueOperation.Header(Bytes.utf8("h"), text("v", 9))),
                text("o", 20),
                text("a", 40),
                result());
    }

    /** The key with a number below {@link #MESSAGE_KEYS}. One has the maximum length. */
    static String messageKey(int number) {
        return number == 1 ? "m".repeat(QueueMessageExtension.KEY_BYTES_MAX) : "m" + number;
    }

    private <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** Often empty. */
    private Bytes text(String letter, int lengthMax) {
        return Bytes.utf8(letter.repeat((int) upTo(2, lengthMax)));
    }

    private Bytes result() {
        return Bytes.utf8("r".repeat(random.nextInt(2) * length()));
    }

    /** An id near the last delivered one. */
    private long recentId() {
        return Math.max(0, highestId + random.nextInt(-15, 10));
    }

    private Operation generalOperation() {
        Bytes queue = QueueEngineFixture.name();
        int kind = random.nextInt(1_000);
        if (kind < 300) {
            return new QueueOperation.Publish(queue, messages());
        }
        if (kind < 600) {
            return new QueueOperation.Receive(
                    queue,
                    Bytes.utf8("c" + random.nextInt(4)),
                    batchSize(8),
                    random.nextInt(3) == 0 ? random.nextInt(50, 400) : 0,
                    random.nextInt(12) == 0);
        }
        if (kind < 750) {
            return new QueueOperation.Ack(queue, receipts());
        }
        if (kind < 840) {
            long delay = switch (random.nextInt(8)) {
                case 0 -> QueueOperationCodec.BACKOFF;
                case 1 -> QueueOperationCodec.RELEASE;
                case 2 -> QueueOperationCodec.SUBSCRIPTION_LOST;
                case 3 -> QueueOperationCodec.RELEASE_COUNTED;
                case 4 -> QueueOperationCodec.REQUEUE_AT_TAIL;
                case 5 -> QueueOperationCodec.POSTPONES | random.nextInt(1, 200);
                default -> upTo(2, 200);
            };
            return new QueueOperation.Nack(queue, delay, error(), receipts());
        }
        if (kind < 870) {
            return new QueueOperation.Reject(queue, error(), receipts());
        }
        if (kind < 878) {
            return new QueueOperation.Promote(queue, ids());
        }
        if (kind < 890) {
            return new QueueOperation.Extend(queue, random.nextInt(1, 500), receipts());
        }
        if (kind < 910) {
            return new QueueOperation.Redrive(queue, ids());
        }
        if (kind < 920) {
            return new QueueOperation.Remove(queue, random.nextBoolean(), ids());
        }
        if (kind < 960) {
            return new ShardControlOperation.ExpireDueItems(random.nextInt(20));
        }
        return kind < 970 && withRedrives ? redrive() : rare(kind);
    }

    private QueueOperation redrive() {
        if (random.nextInt(5) == 0) {
            return new QueueOperation.EndRedrive(QueueEngineFixture.name());
        }
        return new QueueOperation.BeginRedrive(
                QueueEngineFixture.name(),
                random.nextInt(5),
                random.nextInt(3) == 0 ? Bytes.utf8("e" + random.nextInt(3)) : Bytes.EMPTY,
                random.nextInt(2) * (now - random.nextInt(1_000)),
                random.nextInt(4) == 0 ? now - random.nextInt(300) : 0,
                upTo(3, 20),
                random.nextInt(3) * random.nextInt(50));
    }

    private QueueOperation rare(int kind) {
        if (kind < 995) {
            Map<QueueSetting, Long> changes = new EnumMap<>(QueueSetting.class);
            for (int i = random.nextInt(3); i >= 0; i--) {
                QueueSetting[] all = QueueSetting.values();
                QueueSetting setting = all[random.nextInt(all.length)];
                changes.put(setting, value(setting));
            }
            ConfigureMode[] modes = ConfigureMode.values();
            return new QueueOperation.Configure(
                    QueueEngineFixture.name(), modes[random.nextInt(modes.length)], changes);
        }
        if (kind < 999) {
            PurgeScope[] scopes = PurgeScope.values();
            return new QueueOperation.Purge(QueueEngineFixture.name(), scopes[random.nextInt(scopes.length)]);
        }
        return new QueueOperation.Delete(QueueEngineFixture.name());
    }

    private int batchSize(int usualBound) {
        return random.nextInt(1, hasLargeBatches && random.nextInt(10) == 0 ? 100 * usualBound : usualBound);
    }

    /** Often returns 0. */
    private long upTo(int choices, int size) {
        return (long) random.nextInt(choices) * random.nextInt(size);
    }

    private long value(QueueSetting setting) {
        return switch (setting) {
            case MAX_DEPTH -> random.nextInt(3) * 60L;
            case MAX_BYTES -> oneOf(List.of(0L, 0L, 3_000L, 40_000L));
            case OVERFLOW -> random.nextInt(2);
            case LEASE_MILLIS -> random.nextInt(20, 400);
            case MAX_DELIVERIES -> random.nextInt(1, 5);
            case DEFAULT_PRIORITY -> random.nextInt(10);
            case PREFETCH -> random.nextInt(3) * 4L;
            case MESSAGE_TTL_MILLIS -> random.nextInt(3) * 300L;
            case DEDUP_WINDOW_MILLIS -> random.nextInt(3) * 200L;
            case BACKOFF_MIN_MILLIS -> random.nextInt(50);
            case BACKOFF_MAX_MILLIS -> random.nextInt(200);
            case FAIRNESS_EVERY -> random.nextInt(5);
            case DEAD_LETTERS_MAX -> upTo(4, 30);
            case DEAD_LETTER_RETENTION_MILLIS -> random.nextInt(3) * 500L;
            case IN_FLIGHT_MAX -> random.nextInt(3) * 6L;
            case RATE_MAX -> random.nextInt(3) * 25L;
            case RATE_PERIOD_MILLIS -> random.nextInt(1, 600);
            case FAIRNESS_IN_FLIGHT_MAX -> random.nextInt(4);
            case JOB_HANDLER -> random.nextInt(4);
            case OUTCOMES_MAX -> random.nextInt(5) * 12L;
            case OUTCOME_TTL_MILLIS -> random.nextInt(3) * 400L;
            case OUTCOME_BYTES_MAX -> oneOf(List.of(0L, 0L, 300L, 3_000L, 30_000L));
            case PAUSED -> random.nextInt(4) == 0 ? 1 : 0;
        };
    }

    private List<Message> messages() {
        List<Message> messages = new ArrayList<>();
        for (int i = batchSize(6); i > 0; i--) {
            messages.add(message());
            published++;
        }
        return messages;
    }

    private Message message() {
        MessageBuilder message = new MessageBuilder("x".repeat(length()) + published);
        if (random.nextInt(2) == 0) {
            message.priority(random.nextInt(10));
        }
        if (random.nextInt(10) == 0) {
            message.delay(random.nextInt(1, 300));
        }
        if (random.nextInt(10) == 0) {
            message.ttl(random.nextInt(1, 600));
        }
        if (random.nextInt(10) == 0) {
            message.maxDeliveries(random.nextInt(1, 4));
        }
        if (random.nextInt(6) == 0) {
            message.dedup("d" + random.nextInt(20));
        }
        if (random.nextInt(4) == 0) {
            message.key("k" + random.nextInt(5));
        }
        if (random.nextInt(10) == 0) {
            message.header("name", "v".repeat(random.nextInt(30))).header("other", "");
        }
        if (random.nextInt(100) < fairnessKeyPercent) {
            int tenant = random.nextInt(random.nextBoolean() ? 3 : 12);
            message.fairnessKey(tenant == 11 ? "t".repeat(QueueMessageExtension.KEY_BYTES_MAX) : "t" + tenant);
        }
        if (random.nextInt(100) < messageKeyPercent) {
            addMessageKey(message);
        }
        return message.build();
    }

    private void addMessageKey(MessageBuilder message) {
        boolean replaces = random.nextBoolean();
        String key = messageKey(random.nextInt(replaces && random.nextBoolean() ? 8 : MESSAGE_KEYS));
        message.messageKey(key).origin("o".repeat((int) upTo(2, 20)), random.nextBoolean());
        if (replaces) {
            message.replace(upTo(2, 150)).delay(upTo(2, 100));
        } else if (random.nextBoolean()) {
            message.dedup(key);
        }
    }

    private int length() {
        return switch (random.nextInt(50)) {
            case 0 -> random.nextInt(20_000);
            case 1 -> random.nextInt(10) == 0 ? random.nextInt(200_000) : 0;
            default -> random.nextInt(150);
        };
    }

    private Bytes error() {
        return random.nextInt(2) == 0
                ? Bytes.EMPTY
                : Bytes.utf8("e" + random.nextInt(3) + "!".repeat(random.nextInt(20)));
    }

    private List<Receipt> receipts() {
        List<Receipt> receipts = new ArrayList<>();
        for (int i = random.nextInt(1, 6); i > 0; i--) {
            receipts.add(takeReceipt());
        }
        return receipts;
    }

    /** Like {@link #someReceipt}, but the client forgets it. */
    private Receipt takeReceipt() {
        Receipt receipt = someReceipt();
        known.remove(receipt);
        return receipt;
    }

    private Receipt someReceipt() {
        if (known.isEmpty() || random.nextInt(10) == 0) {
            return new Receipt(recentId(), random.nextInt(3));
        }
        // The last receipts are the most likely to be valid.
        return random.nextBoolean() ? known.getLast() : oneOf(known);
    }

    private List<Long> ids() {
        List<Long> ids = new ArrayList<>();
        for (int i = batchSize(8); i > 0; i--) {
            ids.add(random.nextBoolean() ? recentId() : random.nextLong(published + 2));
        }
        return ids;
    }
}
