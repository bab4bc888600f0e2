package io.synap.server.cluster;

import io.synap.replication.clock.ClusterTime;
import io.synap.replication.consensus.Member;
import io.synap.server.time.NodeTime;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the time of the cluster for a leader that has only estimated it. A wall clock that is fast would otherwise end
 * leases and TTLs early. No state.
 */
final class FirstTime {
    /** Asks a member for its time; it waits for a limited time. */
    @FunctionalInterface
    interface Question {
        ClusterTime ask(Member other) throws IOException;
    }

    /** A time, and when it was received. */
    private record Answer(ClusterTime time, long nanos) {
        Answer(ClusterTime time) {
            this(time, System.nanoTime());
        }

        ClusterTime at(long laterNanos) {
            long millis = time.stateMillis() + TimeUnit.NANOSECONDS.toMillis(laterNanos - nanos);
            return new ClusterTime(millis, time.wallAheadMillis(), time.shownAheadMillis());
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(FirstTime.class);

    /** How long the other members can take when a majority has answered. */
    private static final long REST_MILLIS_MAX = 1_000;

    private FirstTime() {}

    /**
     * Replaces an estimate by the time of the first member that knows it. If none does, the median estimate counts, and
     * of two the earlier one.
     *
     * @throws IOException if no majority answers
     */
    static void learn(NodeTime own, List<Member> others, Question question) throws IOException {
        if (own.told().guessed()) {
            own.follow(choose(new Answer(own.told()), others, question).at(System.nanoTime()), 0);
        }
    }

    private static Answer choose(Answer own, List<Member> others, Question question) throws IOException {
        CompletionService<Answer> answers = new ExecutorCompletionService<>(Thread::startVirtualThread);
        for (Member each : others) {
            var _ = answers.submit(() -> new Answer(question.ask(each)));
        }
        List<Answer> guesses = new ArrayList<>(List.of(own));
        for (int i = 0; i < others.size(); i++) {
            try {
                boolean isMajority = 2 * guesses.size() > others.size() + 1;
                Future<Answer> next =
                        isMajority ? answers.poll(REST_MILLIS_MAX, TimeUnit.MILLISECONDS) : answers.take();
                if (next == null) {
                    break;
                }
                Answer answer = next.get();
                if (!answer.time().guessed()) {
                    return answer;
                }
                guesses.add(answer);
            } catch (ExecutionException away) {
                LOG.debug("a member does not tell its time", away);
            } catch (InterruptedException stopping) {
                Thread.currentThread().interrupt();
                throw new IOException("the server is stopping", stopping);
            }
        }
        if (2 * guesses.size() <= others.size() + 1) {
            throw new IOException("it does not know the time of the cluster, and no majority answers");
        }
        guesses.sort(Comparator.comparingLong(each -> each.at(own.nanos()).stateMillis()));
        return guesses.get((guesses.size() - 1) / 2);
    }
}
