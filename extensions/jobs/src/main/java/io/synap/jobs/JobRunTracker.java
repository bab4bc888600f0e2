package io.synap.jobs;

import io.synap.client.codec.Codec;
import io.synap.client.queue.BlockingQueues;
import io.synap.client.queue.DeadLetterFilter;
import io.synap.client.queue.DeadLetterPage;
import io.synap.client.queue.MessagePage;
import io.synap.client.queue.QueueStats;
import io.synap.client.queue.StoredMessage;
import io.synap.extension.storage.StorageCalls;
import io.synap.logs.store.LogProjectStore;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Polls the job queues and updates the run history, so that a worker needs only queue commands. A message that is gone
 * was acknowledged or removed; the counters of its queue tell which. Confined to one thread.
 */
final class JobRunTracker {
    private static final int PAGE_MESSAGES = 250;
    private static final int PAGES_MAX = 200;
    private static final QueueStats.Counts NONE = new QueueStats.Counts(0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0);

    private final JobCounters counters;
    private final LogProjectStore store;
    private final JobRunHistory runs;
    private final QueuePollBackoff pollBackoff;
    private final BlockingQueues<byte[]> queues;

    JobRunTracker(LogProjectStore store, JobCounters counters, JobRunHistory runs, QueuePollBackoff pollBackoff) {
        this.counters = counters;
        this.pollBackoff = pollBackoff;
        this.store = store;
        this.runs = runs;
        this.queues = store.client().queues(Codec.bytes()).blocking();
    }

    private static JobStore.QueueCheckpoint seen(JobStore.Contents contents, String type) {
        return contents.find(JobStore.QueueCheckpoint.class, type)
                .orElse(new JobStore.QueueCheckpoint(type, NONE, 0, 0, true));
    }

    /** The counts to store with a run that changes between polls, so that its deliveries are not counted twice. */
    static JobStore.QueueCheckpoint counted(JobStore.Contents contents, JobRun run) {
        JobStore.QueueCheckpoint seen = seen(contents, run.type());
        return new JobStore.QueueCheckpoint(
                seen.id(),
                seen.counts(),
                seen.inFlight(),
                seen.reported() + furtherAttempts(contents, run),
                seen.exact());
    }

    private static long furtherAttempts(JobStore.Contents contents, JobRun run) {
        return run.state().attempts()
                - contents.find(JobRun.class, run.id())
                        .map(stored -> stored.state().attempts())
                        .orElse(0L);
    }

    void pollQueue(JobStore.Contents contents, JobType type) {
        QueueStats before = runs.open(type);
        counters.waiting.put(type.id(), before.depth() - before.inFlight());
        JobStore.QueueCheckpoint seen = seen(contents, type.id());
        Collection<JobRun> open = contents.runs(type.id(), JobStore.Group.OPEN);
        boolean hasChanged = !before.counts().equals(seen.counts())
                || before.inFlight() != seen.inFlight()
                || open.size() > before.depth()
                || open.stream().anyMatch(run -> run.state().messageId() == 0);
        if (hasChanged) {
            compare(contents, type, seen, before);
        }
        runs.trim(contents, type);
        pollBackoff.recordPoll(type.id(), hasChanged, before.depth() == 0);
    }

    private void compare(JobStore.Contents contents, JobType type, JobStore.QueueCheckpoint seen, QueueStats before) {
        Map<String, JobRun> present = new LinkedHashMap<>();
        long free = runs.freeRuns(contents, type);
        for (Iterator<StoredMessage> all = messages(type).iterator(); all.hasNext(); ) {
            StoredMessage message = all.next();
            if (JobRunHistory.of(contents, type, message).isPresent() || free-- > 0) {
                JobRun run = runs.present(contents, type, message);
                present.putIfAbsent(run.id(), run);
            }
        }
        // A worker can finish a redriven job before a poll has seen it waiting.
        boolean followsDead =
                !type.runsInServer() && removedDeadLetters(before.counts()) != removedDeadLetters(seen.counts());
        List<JobRun> missing = Stream.concat(
                        contents.runs(type.id(), JobStore.Group.OPEN).stream(),
                        contents.runs(type.id(), JobStore.Group.DEAD).stream()
                                .filter(run -> followsDead && run.state().messageId() != 0))
                .filter(run -> !present.containsKey(run.id()))
                .toList();
        // An open run has no id if the server has stopped before it stored that.
        if (missing.stream().anyMatch(run -> !run.isOpen() || run.state().messageId() == 0)) {
            deadLetters(type)
                    .filter(letter -> JobRunHistory.of(contents, type, letter).isPresent())
                    .map(letter -> runs.present(contents, type, letter))
                    .forEach(run -> present.putIfAbsent(run.id(), run));
        }
        missing.stream()
                .filter(run -> run.state().messageId() != 0 && !present.containsKey(run.id()))
                .forEach(run -> runs.peek(type, run.state().messageId())
                        .ifPresent(found -> present.put(run.id(), runs.present(contents, type, found.message()))));
        QueueStats after = runs.open(type);
        boolean exact = after.counts().equals(before.counts());
        List<JobRun> changed = new ArrayList<>();
        long explained = seen.reported();
        for (JobRun run : present.values()) {
            explained += furtherAttempts(contents, run);
            if (!contents.find(JobRun.class, run.id()).equals(Optional.of(run))) {
                changed.add(run);
            }
        }
        List<JobRun> gone =
                missing.stream().filter(run -> !present.containsKey(run.id())).toList();
        // If only one message has left, the deliveries that no other message explains were its own.
        boolean isAlone = exact
                && seen.exact()
                && gone.size() == 1
                && after.counts().acked() - seen.counts().acked() == 1;
        long unseen = isAlone ? after.counts().delivered() - seen.counts().delivered() - explained : 0;
        long goneDead = gone.stream().filter(run -> !run.isOpen()).count();
        long redriven = after.counts().redriven() - seen.counts().redriven();
        gone.forEach(run -> changed.add(
                run.isOpen() || goneDead <= redriven
                        ? ended(type, run, seen.counts(), after, unseen)
                        : withoutLetter(run, redriven > 0)));
        runs.save(
                contents,
                type,
                changed,
                List.of(new JobStore.QueueCheckpoint(type.id(), before.counts(), before.inFlight(), 0, exact)));
    }

    /** It grows whenever a dead letter leaves. */
    private static long removedDeadLetters(QueueStats.Counts counts) {
        return counts.redriven() + counts.deadLettersDropped() + counts.removed() + counts.purged();
    }

    /** A run that stays dead loses the id of its message, so that no later redrive is taken for its own. */
    private JobRun withoutLetter(JobRun run, boolean mayBeRedriven) {
        return run.with(
                mayBeRedriven
                        ? run.state()
                                .as(
                                        JobRun.UNKNOWN,
                                        "its dead letter has left the queue while some were redriven and some removed",
                                        store.nowMillis())
                        : run.state().ofMessage(0));
    }

    /** @param unseen deliveries of the run since the last look, as far as they are known */
    private JobRun ended(JobType type, JobRun run, QueueStats.Counts then, QueueStats queue, long unseen) {
        QueueStats.Counts counts = queue.counts();
        long now = store.nowMillis();
        JobRun.State state = run.state();
        if (type.runsInServer() || counts.acked() <= then.acked()) {
            return run.with(state.as(JobRun.CANCELLED, "its message was removed from the queue", now));
        }
        if (counts.removed() > then.removed()
                || counts.purged() > then.purged()
                || counts.deadLettered() - then.deadLettered() > queue.deadLetters()) {
            return run.with(state.as(
                    JobRun.UNKNOWN,
                    "its message has left the queue while some were acknowledged and some removed",
                    now));
        }
        long attempts = state.attempts() + Math.max(unseen, run.is(JobRun.RUNNING) ? 0 : 1);
        return run.with(state.attempted(attempts, now).as(JobRun.COMPLETED, state.error(), now));
    }

    private Stream<StoredMessage> messages(JobType type) {
        return pages(cursor -> queues.messages(type.queue(), PAGE_MESSAGES, cursor));
    }

    private Stream<StoredMessage> deadLetters(JobType type) {
        return pages(cursor -> {
            DeadLetterPage page =
                    queues.deadLetters().list(type.queue(), DeadLetterFilter.all(), PAGE_MESSAGES, cursor);
            return new MessagePage(page.letters(), page.cursor());
        });
    }

    /** One page is on the heap at a time. */
    private static Stream<StoredMessage> pages(Function<Optional<String>, MessagePage> read) {
        return StorageCalls.pages(
                        read.apply(Optional.empty()),
                        page -> page.cursor().map(Optional::of).map(read))
                .limit(PAGES_MAX)
                .flatMap(page -> page.messages().stream());
    }
}
