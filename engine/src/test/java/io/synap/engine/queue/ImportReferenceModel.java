package io.synap.engine.queue;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.operation.DeathReason;
import io.synap.protocol.oplog.ImportedQueueMessage;
import io.synap.protocol.oplog.ImportedQueueMessage.State;
import io.synap.protocol.oplog.QueueOperation;
import io.synap.protocol.oplog.QueueOperation.PurgeScope;
import io.synap.protocol.oplog.QueueSetting;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** A simple model of the imports into a {@link QueueReferenceModel}. Confined to one test. */
final class ImportReferenceModel {
    /** The progress among the messages, or among the dead letters. */
    private static final class Progress {
        long position;
        boolean appends;
    }

    private final QueueReferenceModel queue;
    private long source;
    private Progress messages = new Progress();
    private Progress letters = new Progress();

    ImportReferenceModel(QueueReferenceModel queue) {
        this.queue = queue;
    }

    void restart(long newSource) {
        source = newSource;
        onPurged(PurgeScope.ALL);
    }

    void onPurged(PurgeScope scope) {
        messages = scope == PurgeScope.DEAD ? messages : new Progress();
        letters = scope == PurgeScope.READY ? letters : new Progress();
    }

    void apply(QueueOperation.Import batch, long now) {
        queue.applied = batch.source() != source || batch.highestId() >= queue.nextId;
        queue.nextId = Math.max(queue.nextId, batch.highestId() + 1);
        if (batch.source() != source) {
            restart(batch.source());
        }
        for (ImportedQueueMessage message : batch.messages()) {
            Progress progress = message.state().isDead() ? letters : messages;
            if (message.state().position() <= progress.position) {
                report(null, -1);
            } else if (importOne(message, now)) {
                progress.position = message.state().position();
                queue.applied = true;
            } else {
                return;
            }
        }
    }

    private boolean importOne(ImportedQueueMessage message, long now) {
        State state = message.state();
        List<ReferenceModelMessage> holders = Stream.of(
                        queue.live.values(), queue.letters.values(), queue.outcomes.all.reversed())
                .flatMap(each -> each.stream())
                .filter(item -> item.id == state.id())
                .toList();
        ReferenceModelMessage same = holders.isEmpty() || holders.getFirst().published != state.publishedMillis()
                ? null
                : holders.getFirst();
        if (same != null
                && same.status == null
                && same.content.length() == message.message().payload().length()) {
            report(null, 0);
        } else if ((same != null && same.status != null)
                || (!state.outdated()
                        && queue.findByKey(message.message().extension().key()) != null)) {
            report(ErrorCode.KEY_EXISTS, 0);
        } else if (state.isDead()
                ? queue.letters.size() >= queue.setting(QueueSetting.DEAD_LETTERS_MAX)
                : !queue.isWithin(queue.live.size() + 1L, queue.bytes() + 1)) {
            report(ErrorCode.QUEUE_FULL, 0);
            return false;
        } else {
            boolean keepsId = holders.isEmpty() && (state.isDead() || !messages.appends);
            add(itemOf(message, keepsId ? state.id() : queue.nextId++), state, now);
        }
        return true;
    }

    private void add(ReferenceModelMessage item, State state, long now) {
        queue.dedup.onImported(item.id);
        report(null, item.id);
        queue.number++;
        if (state.isDead()) {
            long number = state.deadLetterNumber();
            letters.appends |= number >= queue.nextLetter || queue.letters.containsKey(number);
            item.state = QueueMessageState.DEAD;
            item.ended = state.history().lastDeadMillis();
            item.isOutdated = state.outdated();
            queue.letters.put(letters.appends ? queue.nextLetter++ : number, item);
            return;
        }
        messages.appends |= item.id != state.id();
        queue.enter(item, state.dueMillis(), now);
        if (item.id == state.id() && state.afterId() != 0 && item.state == QueueMessageState.READY) {
            item.place = state.afterId();
            item.placeNumber = ++queue.putBehind;
            item.readySince = state.history().events().getLast().atMillis();
        }
    }

    private static ReferenceModelMessage itemOf(ImportedQueueMessage message, long id) {
        State state = message.state();
        long ttl = state.ttlDeadlineMillis() == 0 ? 0 : state.ttlDeadlineMillis() - state.publishedMillis();
        ReferenceModelMessage item = new ReferenceModelMessage(
                id, message.message(), message.message().priority(), ttl, state.publishedMillis());
        item.delivery = state.deliveries();
        item.count = state.deliveryCount();
        item.delivered = state.deliveredMillis();
        item.events = state.history().events().size();
        item.reason = DeathReason.ofCode(state.history().reason());
        item.error = message.error();
        item.annotate(message.annotation());
        return item;
    }

    private void report(@Nullable ErrorCode error, long id) {
        queue.errors.add(error);
        queue.numbers.add(id);
    }
}
