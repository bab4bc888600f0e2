package io.synap.engine.queue;

import io.synap.protocol.oplog.Bytes;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A simple model of the turns of fairness keys: a list in the order in which they are served. Confined to one test. */
final class FairnessReferenceModel {
    /** The empty key stands for the messages without one. */
    private record Participant(int priority, Bytes key) {
        static Participant of(ReferenceModelMessage message) {
            return new Participant(message.priority, message.fairnessKey());
        }

        Participant withoutKey() {
            return new Participant(priority, Bytes.EMPTY);
        }
    }

    private final Set<Participant> turns = new LinkedHashSet<>();
    private List<Participant> held = List.of();

    /** Removes the participants without a ready message, and appends the new ones. */
    void update(Collection<ReferenceModelMessage> live) {
        Set<Participant> ready = new LinkedHashSet<>();
        for (ReferenceModelMessage message : live) {
            if (message.state == QueueMessageState.READY) {
                ready.add(Participant.of(message));
            }
        }
        // The messages without a key take part only beside a key. If they have waited alone, they are first.
        Set<Participant> expected = new LinkedHashSet<>();
        for (Participant participant : ready) {
            if (participant.key.length() > 0) {
                if (ready.contains(participant.withoutKey())) {
                    expected.add(participant.withoutKey());
                }
                expected.add(participant);
            }
        }
        Set<Participant> kept = new HashSet<>(expected);
        kept.addAll(held);
        turns.retainAll(kept);
        turns.addAll(expected);
    }

    /** Keeps the turns that the replacement of this message must not change; null ends that. */
    void hold(@Nullable ReferenceModelMessage replaced) {
        held = replaced == null
                ? List.of()
                : List.of(Participant.of(replaced), Participant.of(replaced).withoutKey());
    }

    void delivered(ReferenceModelMessage message) {
        if (turns.remove(Participant.of(message))) {
            turns.add(Participant.of(message));
        }
    }

    /** The number of participants that are served before that of a ready message. */
    long turnOf(ReferenceModelMessage message) {
        Participant own = Participant.of(message);
        return turns.stream().takeWhile(other -> !other.equals(own)).count();
    }
}
