package io.synap.server.shards;

import io.synap.engine.Shard;
import io.synap.engine.record.RecordState;
import io.synap.protocol.Slots;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.state.Placement;
import io.synap.protocol.state.Placement.State;
import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.Member;
import io.synap.replication.log.OperationLog;
import io.synap.server.node.Groups;
import io.synap.server.node.Leadership.Server;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import io.synap.server.shards.GroupClient.Body;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Handles the RPCs of other shard groups on the leader, and polls those groups on every member. Thread-safe. */
public final class GroupOffice implements AutoCloseable {

    /** Handles one kind of request on the leader, on a thread that can block. */
    @FunctionalInterface
    public interface Handler {
        /** @throws IOException a {@link RefusedException} if there is no use in asking again */
        Body answer(DataInputStream question) throws IOException, InterruptedException;
    }

    private static final Logger LOG = LoggerFactory.getLogger(GroupOffice.class);
    private static final int QUESTIONS_MAX = 64;

    /** Those for requests, and a few for each other group. */
    private static final int THREADS_MAX = 512;

    private static final long CLOSE_SECONDS_MAX = 30;

    private final Node node;
    private final GroupClients clients;
    private final ShardWriter writer;
    private final Arrivals arrivals;
    private final Departures departures;
    private final GroupChanges changes;
    private final GroupQuestions features;
    private final Map<String, Handler> handlers = new ConcurrentHashMap<>();
    private final Semaphore questions = new Semaphore(QUESTIONS_MAX);

    /** Platform threads, because the copy of a shard keeps one busy. */
    private final ExecutorService threads = new ThreadPoolExecutor(
            0,
            THREADS_MAX,
            1,
            TimeUnit.MINUTES,
            new SynchronousQueue<>(),
            Thread.ofPlatform().name("synap-groups-", 0).daemon().factory());

    /** By the number of the group. Confined to the thread that runs. */
    private final Map<Integer, Future<?>> watches = new HashMap<>();

    /** Released when the list of groups has changed. */
    private final Semaphore changed = new Semaphore(0);

    /** @param log this member's own log of what was committed */
    public GroupOffice(Node node, Group group, OperationLog log) {
        this(new GroupClients(node, group), log);
        node.groups().gathering(features);
    }

    private GroupOffice(GroupClients clients, OperationLog log) {
        this.node = clients.node();
        this.clients = clients;
        this.writer = new ShardWriter(node);
        this.arrivals = new Arrivals(node, writer);
        this.departures = new Departures(log, writer, clients, threads);
        this.changes = new GroupChanges(clients, writer);
        this.features = new GroupQuestions(clients, writer, threads, handlers::put);
        handlers.put(GroupState.QUESTION, question -> this::describe);
        handlers.put(Arrivals.BEGIN, arrivals::begin);
        handlers.put(Arrivals.PIECE, arrivals::piece);
        handlers.put(Arrivals.TAKE_OVER, arrivals::takeOver);
        handlers.put(Departures.MOVE, departures::move);
        handlers.put(GroupChanges.ADD, changes::add);
        handlers.put(GroupChanges.JOIN, changes::join);
        handlers.put(GroupChanges.REMOVE, changes::remove);
    }

    /** For the features of the server. */
    public GroupQuestions questions() {
        return features;
    }

    /** For a spare. It only sends RPCs, so it is never started. */
    public static GroupOffice ofSpare(Node node, Group group, OperationLog log) {
        return new GroupOffice(new GroupClients(node, group, () -> storedList(node)), log);
    }

    /** Sets the requirements for a joining group. */
    public void require(JoinTerms terms) {
        changes.require(terms);
    }

    public void start() {
        node.records().onChange(name -> {
            if (name.equals(GroupList.RECORD)) {
                readList();
            }
        });
        readList();
        threads.execute(this::run);
    }

    private synchronized void readList() {
        String text = storedList(node);
        GroupList list = GroupList.of(text);
        node.groups().are(list.self(), list.others(), text);
        changed.release();
    }

    private static String storedList(Node node) {
        RecordState record = node.records().get(GroupList.RECORD);
        return record == null ? "" : new String(record.value().toArray(), StandardCharsets.UTF_8);
    }

    private void run() {
        try {
            while (true) {
                List<Integer> others = node.groups().others();
                watches.values().removeIf(Future::isDone);
                for (int group : others) {
                    watches.computeIfAbsent(
                            group, same -> threads.submit(new GroupWatch(clients, changes, writer, group)::run));
                }
                if (node.role() == Role.PRIMARY) {
                    continueMoves();
                }
                long millis = others.isEmpty() ? Long.MAX_VALUE : GroupWatch.INTERVAL_MILLIS;
                var _ = changed.tryAcquire(millis, TimeUnit.MILLISECONDS);
            }
        } catch (InterruptedException | RejectedExecutionException stopping) {
            LOG.debug("the other groups are not watched any more", stopping);
        }
    }

    private void continueMoves() throws InterruptedException {
        try {
            departures.resume();
            arrivals.removeAbandoned();
        } catch (IOException notNow) {
            LOG.warn("an incomplete copy of a shard cannot be removed now: {}", notNow.getMessage());
        }
    }

    private void describe(DataOutputStream out) throws IOException {
        NavigableMap<Integer, Long> moves = new TreeMap<>();
        long leaving = departures.moving();
        long keys = 0;
        for (int index = 0; index < Slots.SHARDS; index++) {
            Shard shard = node.engine().shard(index);
            Placement placement = shard.placement();
            boolean leaves = placement.state() == State.LEAVING;
            if (leaves || placement.state() == State.SERVED) {
                moves.put(index, placement.moves() - (leaves ? 1 : 0));
                leaving |= leaves ? 1L << index : 0;
                keys += shard.keyCount();
            }
        }
        Server leader = Objects.requireNonNull(node.leadership()).leader();
        if (leader == null) {
            throw new IOException("the group has no leader");
        }
        GroupList list = clients.list();
        List<Member> members = clients.members(list.self());
        new GroupState(
                        leader,
                        members,
                        node.time().told(),
                        moves,
                        leaving,
                        keys,
                        node.engine().usedBytes(),
                        list)
                .writeTo(out);
    }

    /** Handles a request of a {@link GroupClient}. It does not block. */
    public CompletableFuture<byte[]> answer(ByteBuffer question) {
        if (!questions.tryAcquire()) {
            return CompletableFuture.failedFuture(new IOException("other groups have too many open questions"));
        }
        DataInputStream in = GroupClient.input(question);
        try {
            return CompletableFuture.supplyAsync(() -> answer(in), threads)
                    .whenComplete((answer, failed) -> questions.release());
        } catch (RejectedExecutionException noThread) {
            questions.release();
            return CompletableFuture.failedFuture(noThread);
        }
    }

    private byte[] answer(DataInputStream in) {
        try {
            Body answer = handler(in.readUTF(), in.readInt(), in.readInt(), in.readUTF())
                    .answer(in);
            return Wire.bytes(out -> {
                out.writeByte(GroupClient.ANSWERED);
                answer.writeTo(out);
            });
        } catch (IOException | SynapException failed) {
            return failure(failed instanceof RefusedException ? GroupClient.REFUSED : GroupClient.FAILED, failed);
        } catch (InterruptedException stopping) {
            return failure(GroupClient.FAILED, new IOException("the server is stopping"));
        } catch (RuntimeException failed) {
            LOG.error("an RPC of another shard group has failed", failed);
            return failure(GroupClient.FAILED, failed);
        }
    }

    private Handler handler(String cluster, int asker, int group, String kind) throws IOException {
        Handler handler = handlers.get(kind);
        if (handler == null) {
            throw new RefusedException("the version of this group does not know the question '" + kind + "'");
        }
        if (node.role() != Role.PRIMARY) {
            throw new IOException("this server does not lead its group");
        }
        if (kind.equals(GroupChanges.JOIN)) {
            return handler;
        }
        GroupList list = clients.list();
        // A member of the first group can ask before it knows that the cluster has got an id.
        if (!cluster.equals(list.cluster()) && !(cluster.isEmpty() && list.self() == Groups.FIRST)) {
            throw new RefusedException("the servers of group " + group + " belong to another cluster");
        }
        if (group != list.self()) {
            throw new RefusedException("group " + list.self() + " runs at the addresses of group " + group);
        }
        // A group that was removed can still run.
        if (asker != list.self() && !list.others().contains(asker) && !kind.equals(GroupState.QUESTION)) {
            throw new IOException("group " + asker + " does not belong to the cluster");
        }
        return handler;
    }

    private static byte[] failure(int status, Exception reason) {
        try {
            return Wire.bytes(out -> {
                out.writeByte(status);
                out.writeUTF(String.valueOf(reason.getMessage()));
            });
        } catch (IOException tooLong) {
            throw new UncheckedIOException(tooLong);
        }
    }

    /** Returns when no thread uses the node any more. */
    @Override
    public void close() {
        threads.shutdownNow();
        features.close();
        try {
            if (!threads.awaitTermination(CLOSE_SECONDS_MAX, TimeUnit.SECONDS)) {
                LOG.error("the work for other groups has not ended after {} s", CLOSE_SECONDS_MAX);
            }
        } catch (InterruptedException hurried) {
            Thread.currentThread().interrupt();
        }
    }
}
