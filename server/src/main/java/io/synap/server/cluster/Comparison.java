package io.synap.server.cluster;

import io.synap.engine.Shard;
import io.synap.protocol.Slots;
import io.synap.protocol.state.Sample;
import io.synap.protocol.thread.Threads;
import io.synap.replication.consensus.Group;
import io.synap.replication.consensus.Member;
import io.synap.replication.log.AgreedLog;
import io.synap.replication.log.StateCheck;
import io.synap.server.node.Leadership;
import io.synap.server.node.Node;
import io.synap.server.node.Role;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects members whose data diverges from the leader's, after an error of the memory or of the program. Thread-safe.
 *
 * <p>The leader sends a digest of each shard once a minute, which covers a sample of a large one. A member with another
 * digest asks the others. If most have the leader's data, it starts a full sync. Otherwise the leader may be wrong, or
 * too few members run.
 */
final class Comparison implements AutoCloseable {
    /** The entry with this number of a leader's term, which has a digest. */
    private record Check(long term, long number) {}

    private static final Logger LOG = LoggerFactory.getLogger(Comparison.class);
    private static final long STEP_MILLIS = TimeUnit.MINUTES.toMillis(1) / Slots.SHARDS;
    private static final int STEPS_PER_QUESTION = 5;
    private static final int CHECKS_REMEMBERED = 1_024;

    private final Group group;
    private final Node node;
    private final AgreedLog log;
    private final Leadership leadership;
    private final Consumer<String> copy;
    private final Map<String, Long> reports = new ConcurrentHashMap<>();
    private final CountDownLatch closing = new CountDownLatch(1);
    private final Thread thread = Thread.ofVirtual().name("synap-comparison").unstarted(this::run);
    /** The last checks in which this member had the leader's data; guarded by itself. */
    private final ArrayDeque<Check> alike = new ArrayDeque<>();
    /** The last check in which it had not. */
    private volatile @Nullable Check difference;
    /** How many checks of the present leader have matched in a row. Confined to the thread that applies entries. */
    private int alikeInTurn;

    private long comparedTerm;

    /** @param copy replaces the data of this server by a full sync from that member */
    Comparison(Group group, Node node, AgreedLog log, Leadership leadership, Consumer<String> copy) {
        this.group = group;
        this.node = node;
        this.log = log;
        this.leadership = leadership;
        this.copy = copy;
        log.onCheck(this::compare);
    }

    void start() {
        thread.start();
    }

    /** Whether the data of this member differs from the leader's. */
    boolean hasFailed() {
        return difference != null;
    }

    /** How often each member has told this leader that its data differs. */
    Map<String, Long> reports() {
        return reports;
    }

    /** Takes the report of a member. Returns whether this one has made the same check, and has the leader's data. */
    boolean report(String member, long term, long number) {
        if (node.role() == Role.PRIMARY) {
            if (group.others(leadership.self()).stream()
                    .anyMatch(each -> each.name().equals(member))) {
                LOG.error("the data of the member {} differs from the data of this leader", member);
                reports.merge(member, 1L, Long::sum);
            }
            return log.term() == term;
        }
        synchronized (alike) {
            return alike.contains(new Check(term, number));
        }
    }

    private void run() {
        try {
            for (long step = 0; !closing.await(STEP_MILLIS, TimeUnit.MILLISECONDS); step++) {
                Check found = difference;
                try {
                    if (node.role() == Role.PRIMARY) {
                        check((int) (step % Slots.SHARDS), step / Slots.SHARDS);
                    } else if (found != null && step % STEPS_PER_QUESTION == 0) {
                        decide(found);
                    }
                } catch (RuntimeException failed) {
                    LOG.error("the data of the members cannot be compared now", failed);
                }
            }
        } catch (InterruptedException stopping) {
            Thread.currentThread().interrupt();
        }
    }

    private void check(int index, long round) {
        if (!log.hasRoom(StateCheck.BYTES)) {
            return;
        }
        Shard shard = node.engine().shard(index);
        shard.lock();
        try {
            if (node.role() == Role.PRIMARY) {
                Sample sample = shard.sample(round);
                log.append(new StateCheck(
                        index,
                        shard.sequence(),
                        sample,
                        shard.digest(sample),
                        node.time().now()));
            }
        } finally {
            shard.unlock();
        }
        log.nudge();
    }

    private void compare(StateCheck check) {
        Shard shard = node.engine().shard(check.shard());
        shard.lock();
        long digest;
        try {
            digest = shard.digest(check.sample());
        } finally {
            shard.unlock();
        }
        Check here = new Check(log.term(), log.number());
        if (here.term() != comparedTerm) {
            comparedTerm = here.term();
            alikeInTurn = 0;
        }
        if (digest == check.digest()) {
            alikeInTurn++;
            remember(here);
            return;
        }
        alikeInTurn = 0;
        if (!hasFailed()) {
            LOG.error(
                    "shard {} of this server differs from the leader's after operation {}, so this server answers no"
                            + " reads",
                    check.shard(),
                    check.sequence());
        }
        difference = here;
    }

    private void remember(Check check) {
        synchronized (alike) {
            if (alike.size() == CHECKS_REMEMBERED) {
                alike.remove();
            }
            alike.add(check);
        }
        Check found = difference;
        // The former leader was wrong, if this member has the data of the next one in all shards.
        if (found != null && found.term() != check.term() && alikeInTurn >= Slots.SHARDS) {
            difference = null;
        }
    }

    private void decide(Check found) {
        Leadership.Server leader = leadership.otherLeader();
        if (leader == null || log.term() != found.term()) {
            return;
        }
        List<Member> others = group.others(leadership.self());
        int like = 0;
        for (Member other : others) {
            try {
                like += group.isLikeLeader(other.name(), leadership.self(), found.term(), found.number()) ? 1 : 0;
            } catch (IOException away) {
                LOG.debug("{} does not say whether its data differs", other.name(), away);
            }
        }
        if (2 * like > others.size() + 1) {
            copy.accept(leader.name());
        } else {
            LOG.error("only {} of {} other members are known to have the leader's data", like, others.size());
        }
    }

    /** Waits until no shard is read any more. */
    @Override
    public void close() {
        closing.countDown();
        thread.interrupt();
        Threads.join(thread);
    }
}
