package io.synap.engine;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentRequestId;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** A simple model of a shard's sessions. Confined to one thread. */
final class SessionReferenceModel {
    /** The result of an operation; null if it is forgotten. */
    record Result(long number, long version, @Nullable String reported) {
        boolean isForgotten() {
            return reported != null && reported.length() > IdempotencyLimits.VALUE_BYTES_MAX;
        }
    }

    private record Place(long number, int part) {}

    private static final class Session {
        long lastMillis;
        long lastSequence;
        long floor;
        long highest;
        final Map<Place, Result> results = new HashMap<>();
    }

    private final Map<IdempotencySessionId, Session> sessions = new HashMap<>();

    int count() {
        return sessions.size();
    }

    /** Why the operation is refused; null if it is accepted. */
    @Nullable
    ErrorCode refusal(IdempotentRequestId requestId) {
        Session session = sessions.get(requestId.session());
        if (session != null && requestId.number() <= session.floor) {
            return ErrorCode.SESSION_NUMBER_PASSED;
        }
        Result result = result(requestId);
        return result != null && result.isForgotten() ? ErrorCode.RESULT_FORGOTTEN : null;
    }

    /** The cached result; null for a new operation. */
    @Nullable
    Result result(IdempotentRequestId requestId) {
        Session session = sessions.get(requestId.session());
        return session == null ? null : session.results.get(new Place(requestId.number(), requestId.part()));
    }

    void executed(IdempotentRequestId requestId, Result result, long sequence, long now) {
        Session session = sessions.computeIfAbsent(requestId.session(), absent -> new Session());
        session.lastMillis = now;
        session.lastSequence = sequence;
        session.highest = Math.max(session.highest, requestId.number());
        session.floor = Math.max(
                session.floor, Math.max(requestId.answeredBelow() - 1, session.highest - IdempotencyLimits.WINDOW));
        session.results.put(new Place(requestId.number(), requestId.part()), result);
    }

    /** Ends at most this many expired sessions; returns how many. */
    long advance(long most, long now) {
        List<Map.Entry<IdempotencySessionId, Session>> due = sessions.entrySet().stream()
                .filter(each -> each.getValue().lastMillis + IdempotencyLimits.IDLE_MILLIS <= now)
                .sorted(Comparator.comparingLong(each -> each.getValue().lastSequence))
                .limit(most)
                .toList();
        due.forEach(each -> sessions.remove(each.getKey()));
        return due.size();
    }
}
