package io.synap.server.shards;

import io.synap.protocol.Slots;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.Placement;
import io.synap.server.node.Access;
import io.synap.server.node.Gathering;
import io.synap.server.node.Groups;
import io.synap.server.node.Leadership;
import io.synap.server.node.Node;
import io.synap.server.shards.GroupClient.Body;
import io.synap.server.shards.GroupOffice.Handler;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BiConsumer;
import java.util.function.IntSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends RPCs to the leaders of shard groups, the own one included, over pooled connections. Thread-safe. RPCs block, so
 * event loops only {@link #start} jobs. A handler's {@link SynapException} is rethrown to the caller.
 */
public final class GroupQuestions implements Gathering {

    /** Handles a request for some shards of this group. Requests are serialized. */
    @FunctionalInterface
    public interface Part {
        /** @param shards not empty; bit i is shard i */
        void answer(Access access, long shards, DataInputStream question, DataOutputStream out)
                throws IOException, InterruptedException;
    }

    /** Runs until it is interrupted. */
    @FunctionalInterface
    public interface Work {
        void run() throws InterruptedException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(GroupQuestions.class);
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final long AGAIN_MILLIS = 100;
    private static final int IDLE_MAX = 4;

    /** Each one holds the responses of all groups on the heap. */
    private static final int JOBS_MAX = 4;

    private static final int JOBS_WAITING_MAX = 256;

    private final Node node;
    private final Groups groups;
    private final GroupClients clients;
    private final ShardWriter writer;
    private final ExecutorService threads;
    private final BiConsumer<String, Handler> handlers;

    private final ExecutorService jobs = new ThreadPoolExecutor(
            JOBS_MAX,
            JOBS_MAX,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(JOBS_WAITING_MAX),
            Thread.ofPlatform().name("synap-gather-", 0).daemon().factory());

    /** The groups whose last RPC has failed. */
    private final Set<Integer> silent = ConcurrentHashMap.newKeySet();

    /** By the number of the group. */
    private final Map<Integer, LinkedBlockingDeque<GroupClient>> idle = new ConcurrentHashMap<>();

    GroupQuestions(
            GroupClients clients, ShardWriter writer, ExecutorService threads, BiConsumer<String, Handler> handlers) {
        this.node = clients.node();
        this.groups = node.groups();
        this.clients = clients;
        this.writer = writer;
        this.threads = threads;
        this.handlers = handlers;
    }

    public Node node() {
        return node;
    }

    /** The number of the own group. */
    public int self() {
        return clients.list().self();
    }

    /** Registers the handler for one kind of RPC. */
    public void on(String kind, Handler handler) {
        handlers.accept(kind, question -> {
            try {
                Body answer = handler.answer(question);
                return out -> {
                    out.writeUTF("");
                    answer.writeTo(out);
                };
            } catch (SynapException refused) {
                return out -> {
                    out.writeUTF(refused.code().name());
                    Wire.write(out, String.valueOf(refused.getMessage()));
                };
            }
        });
    }

    /** Registers the handler for one kind of RPC of a {@link Gathering.Job}. */
    public void onShards(String kind, Part part) {
        ReentrantLock turn = new ReentrantLock();
        Access[] access = new Access[1];
        on(kind, question -> {
            turn.lockInterruptibly();
            try {
                access[0] = access[0] == null ? node.newAccess() : access[0];
                return answer(part, access[0], question);
            } finally {
                turn.unlock();
            }
        });
    }

    private Body answer(Part part, Access access, DataInputStream question) throws IOException, InterruptedException {
        long wanted = question.readLong();
        Map<Integer, Placement> before = served(wanted);
        long shards = before.keySet().stream().mapToLong(shard -> 1L << shard).sum();
        ByteArrayOutputStream answer = new ByteArrayOutputStream();
        if (shards != 0) {
            access.tick();
            try {
                part.answer(access, shards, question, new DataOutputStream(answer));
            } finally {
                access.endBatch();
            }
            confirm();
            if (!served(shards).equals(before)) {
                throw new SynapException(ErrorCode.SHARD_MOVING);
            }
        }
        return out -> {
            out.writeLong(shards);
            answer.writeTo(out);
        };
    }

    private Map<Integer, Placement> served(long shards) {
        Map<Integer, Placement> served = new HashMap<>();
        for (long rest = shards; rest != 0; rest &= rest - 1) {
            int shard = Long.numberOfTrailingZeros(rest);
            Placement placement = node.engine().shard(shard).placement();
            if (placement.state() == Placement.State.SERVED) {
                served.put(shard, placement);
            }
        }
        return served;
    }

    /** Returns when a majority has all that this leader has executed until now. */
    public void confirm() throws IOException, InterruptedException {
        writer.confirm();
    }

    /**
     * Calls a group once.
     *
     * @throws IOException if the outcome is not known
     */
    public DataInputStream ask(int group, String kind, Body body) throws IOException {
        LinkedBlockingDeque<GroupClient> open = idle.computeIfAbsent(group, _ -> new LinkedBlockingDeque<>(IDLE_MAX));
        GroupClient client = Objects.requireNonNullElseGet(open.pollFirst(), () -> clients.of(group, PATIENCE));
        DataInputStream answer;
        try {
            answer = client.ask(kind, body);
        } catch (IOException failed) {
            // They lead to the same server.
            close(open);
            throw failed;
        }
        if (!open.offerFirst(client)) {
            client.close();
        } else if (threads.isShutdown()) {
            close(open);
        }
        String code = answer.readUTF();
        if (!code.isEmpty()) {
            throw new SynapException(ErrorCode.valueOf(code), Wire.text(answer));
        }
        return answer;
    }

    /**
     * Retries until there is a response, so a request can arrive twice.
     *
     * @param group tells which one it is by now; 0 while there is none
     * @throws SynapException NO_LEADER if there is no response within the time
     */
    public DataInputStream insist(IntSupplier group, long millis, String kind, Body body) throws InterruptedException {
        Attempts attempts = new Attempts(millis);
        while (true) {
            DataInputStream answer = attempts.ask(group.getAsInt(), kind, body);
            if (answer != null) {
                return answer;
            }
            attempts.pause();
        }
    }

    /** As {@link #insist}, for the group that serves the shard of a name. */
    public void tellOwner(byte[] name, String kind, Body body) throws InterruptedException {
        int shard = Slots.shardOf(name);
        int owner = groups.owner(shard);
        // Others wait behind this, so a group that has not returned is not waited for again.
        boolean isAway = silent.contains(owner) && groups.leader(owner) == null;
        if (isAway) {
            throw new SynapException(ErrorCode.NO_LEADER);
        }
        try {
            var _ = insist(() -> groups.server(shard), Leadership.WAIT_MILLIS_MAX, kind, body);
            silent.remove(owner);
        } catch (SynapException failed) {
            if (failed.code() == ErrorCode.NO_LEADER && owner != groups.self()) {
                silent.add(owner);
            }
            throw failed;
        }
    }

    @Override
    public <T> CompletionStage<T> start(Job<T> job) {
        Attempts queued = new Attempts(Leadership.WAIT_MILLIS_MAX);
        CompletableFuture<T> done = new CompletableFuture<>();
        try {
            jobs.execute(() -> {
                try {
                    if (queued.isOver()) {
                        throw new SynapException(ErrorCode.OVERLOADED);
                    }
                    done.complete(job.run(this::gather));
                } catch (InterruptedException stopping) {
                    done.completeExceptionally(new SynapException(ErrorCode.SHUTTING_DOWN));
                } catch (IOException | RuntimeException failed) {
                    done.completeExceptionally(failed);
                }
            });
        } catch (RejectedExecutionException full) {
            throw new SynapException(jobs.isShutdown() ? ErrorCode.SHUTTING_DOWN : ErrorCode.OVERLOADED);
        }
        return done;
    }

    private List<DataInputStream> gather(String kind, long shards, byte[] question)
            throws IOException, InterruptedException {
        List<DataInputStream> answers = new ArrayList<>();
        Attempts attempts = new Attempts(Leadership.WAIT_MILLIS_MAX);
        long missing = shards;
        while (true) {
            for (int group : owners(missing)) {
                long wanted = missing;
                DataInputStream answer = attempts.ask(group, kind, out -> {
                    out.writeLong(wanted);
                    out.write(question);
                });
                long answered = answer == null ? 0 : answer.readLong();
                if (answered != 0) {
                    answers.add(answer);
                    missing &= ~answered;
                }
            }
            if (missing == 0) {
                return answers;
            }
            attempts.pause();
        }
    }

    private int[] owners(long shards) {
        return IntStream.range(0, Slots.SHARDS)
                .filter(shard -> (shards & 1L << shard) != 0)
                .map(groups::owner)
                .distinct()
                .toArray();
    }

    /** The attempts to get one response. */
    private final class Attempts {
        private final long deadline;
        private SynapException reason = new SynapException(ErrorCode.SHARD_MOVING);

        Attempts(long millis) {
            deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
        }

        /** Null if it should be asked again. */
        @Nullable
        DataInputStream ask(int group, String kind, Body body) {
            if (threads.isShutdown()) {
                throw new SynapException(ErrorCode.SHUTTING_DOWN);
            }
            try {
                return group == 0 ? null : GroupQuestions.this.ask(group, kind, body);
            } catch (RefusedException refused) {
                throw new SynapException(ErrorCode.NOT_SUPPORTED, "group " + group + ": " + refused.getMessage());
            } catch (IOException away) {
                reason = new SynapException(
                        ErrorCode.NO_LEADER,
                        "group " + group + " of the cluster does not answer: " + away.getMessage());
            } catch (SynapException refused) {
                if (refused.code() != ErrorCode.MOVED
                        && refused.code() != ErrorCode.SHARD_MOVING
                        && refused.code() != ErrorCode.NO_LEADER) {
                    throw refused;
                }
            }
            return null;
        }

        boolean isOver() {
            return System.nanoTime() - deadline > 0;
        }

        void pause() throws InterruptedException {
            if (isOver()) {
                throw reason;
            }
            Thread.sleep(AGAIN_MILLIS);
        }
    }

    /**
     * Runs something on a thread that is interrupted when the server stops.
     *
     * @return false if it stops already
     */
    public boolean run(Work work) {
        try {
            threads.execute(() -> {
                try {
                    work.run();
                } catch (InterruptedException stopping) {
                    LOG.debug("work for other groups ends, because the server stops", stopping);
                }
            });
            return true;
        } catch (RejectedExecutionException stopping) {
            return false;
        }
    }

    /** Whether the server stops. */
    public boolean isClosed() {
        return threads.isShutdown();
    }

    /** The threads were shut down before. */
    void close() {
        var _ = jobs.shutdownNow();
        idle.values().forEach(GroupQuestions::close);
    }

    private static void close(LinkedBlockingDeque<GroupClient> open) {
        for (GroupClient client = open.poll(); client != null; client = open.poll()) {
            try {
                client.close();
            } catch (IOException failed) {
                LOG.debug("a connection to a group cannot be closed", failed);
            }
        }
    }
}
