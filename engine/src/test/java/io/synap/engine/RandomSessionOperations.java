package io.synap.engine;

import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.protocol.oplog.IdempotentOperation;
import io.synap.protocol.oplog.IdempotentRequestId;
import io.synap.protocol.oplog.KvOperation;
import io.synap.protocol.oplog.Operation;
import io.synap.protocol.oplog.ShardControlOperation;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * Random operations on the keys of one shard, with and without sessions: in order and out of order, new and repeated
 * ones, successful, rejected and forgotten ones.
 */
final class RandomSessionOperations {
    private static final int SESSIONS = 6;
    private static final int PARTS = 3;

    private record Place(long number, int part) {}

    private static final class Client {
        final IdempotencySessionId id;
        long next = 1;
        final Map<Place, Operation> sent = new HashMap<>();

        Client(IdempotencySessionId id) {
            this.id = id;
        }
    }

    final RandomKeyOperations keys;
    private final SplittableRandom random;
    private final Client[] clients = new Client[SESSIONS];

    RandomSessionOperations(SplittableRandom random, int keys) {
        this.random = random;
        this.keys = new RandomKeyOperations(random, keys, 10_000);
        for (int i = 0; i < SESSIONS; i++) {
            clients[i] = new Client(new IdempotencySessionId(random.nextLong(), i));
        }
    }

    Operation next() {
        if (random.nextInt(200) == 0) {
            keys.now += random.nextLong(IdempotencyLimits.IDLE_MILLIS / 2);
            return new ShardControlOperation.ExpireDueItems(random.nextInt(4));
        }
        Operation operation = keys.next();
        boolean keyed =
                operation instanceof KvOperation && !(operation instanceof KvOperation.Flush) && random.nextInt(5) > 0;
        return keyed ? inSession(clients[random.nextInt(SESSIONS)], operation) : operation;
    }

    /** Usually the next number; else one of the last ones, used or not; sometimes a much higher one. */
    private IdempotentOperation inSession(Client client, Operation operation) {
        if (random.nextInt(3) > 0) {
            client.next += 1 + random.nextInt(2);
        } else if (random.nextInt(400) == 0) {
            client.next += random.nextInt(2 * IdempotencyLimits.WINDOW);
        }
        long number = Math.max(1, client.next - (random.nextBoolean() ? 0 : random.nextInt(40)));
        if (random.nextInt(100) == 0) {
            number = Math.max(1, number - IdempotencyLimits.WINDOW);
        }
        Place place = new Place(number, random.nextInt(PARTS));
        Operation same = client.sent.computeIfAbsent(place, absent -> operation);
        long answeredBelow = Math.max(1, number - (random.nextBoolean() ? 300 : random.nextInt(30)));
        return new IdempotentOperation(same, new IdempotentRequestId(client.id, number, answeredBelow, place.part()));
    }
}
