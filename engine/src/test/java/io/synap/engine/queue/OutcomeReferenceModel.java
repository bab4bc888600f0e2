package io.synap.engine.queue;

import io.synap.protocol.oplog.QueueSetting;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;

/** A simple model of the outcomes of a queue. Confined to one test. */
final class OutcomeReferenceModel {
    private static final int EVICTED_PER_OUTCOME = 16;

    /** Oldest first. */
    final List<ReferenceModelMessage> all = new ArrayList<>();

    private final ToLongFunction<QueueSetting> settings;

    OutcomeReferenceModel(ToLongFunction<QueueSetting> settings) {
        this.settings = settings;
    }

    void add(ReferenceModelMessage outcome) {
        if (!fit(List.of(outcome))) {
            return;
        }
        all.add(outcome);
        for (int i = 0; i < EVICTED_PER_OUTCOME && !fit(all); i++) {
            all.removeFirst();
        }
    }

    private boolean fit(List<ReferenceModelMessage> outcomes) {
        long bytesMax = settings.applyAsLong(QueueSetting.OUTCOME_BYTES_MAX);
        long bytes = outcomes.stream().mapToLong(ReferenceModelMessage::bytes).sum();
        return outcomes.size() <= settings.applyAsLong(QueueSetting.OUTCOMES_MAX)
                && (bytesMax == 0 || bytes <= bytesMax);
    }

    /** When the oldest outcome must be removed; Long.MAX_VALUE for never. */
    long nextEnd() {
        if (!fit(all)) {
            return 0;
        }
        long ttl = settings.applyAsLong(QueueSetting.OUTCOME_TTL_MILLIS);
        return ttl == 0 || all.isEmpty() ? Long.MAX_VALUE : all.getFirst().ended + ttl;
    }
}
