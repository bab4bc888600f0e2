package io.synap.server.simulation.workload;

import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Checks that a leader ends the waits of a lost member, and those that a member has given up. Confined to simulated
 * threads.
 *
 * <p>Each member always has clients in a long blocking pop, each on a list of its own. Until the member's session ends,
 * such a wait may take an item whose reply is lost. So the item is pushed only afterwards, and must then stay in the
 * list. A wait that is still alive must receive its item instead, also after a failover or a shard migration.
 */
final class AbandonedWaitWorkload implements Workload {
    private static final int WAITERS_PER_MEMBER = 2;
    private static final int WAIT_SECONDS = 240;
    private static final String ITEM = "item";

    private final WorkloadContext context;

    AbandonedWaitWorkload(WorkloadContext context) {
        this.context = context;
    }

    @Override
    public void start() {
        for (int i = 0; i < WAITERS_PER_MEMBER * context.members().size(); i++) {
            int memberIndex = i;
            context.repeatAtProbes("waits" + i, 4000, () -> round(memberIndex));
        }
    }

    private void round(int memberIndex) throws InterruptedException {
        String key = context.newName("wait");
        ClusterClient waiter = new ClusterClient(context, "waiter")
                .pinnedTo(memberIndex)
                .patient()
                .retries(0);
        Request pop = waiter.prepare(KeyOperation.blockingPop(key, WAIT_SECONDS).command());
        context.spawn(waiter.name, () -> {
            waiter.execute(List.of(pop));
            waiter.close();
        });
        long pushTime = pop.begin + TimeUnit.SECONDS.toNanos(context.random.nextInt(5, 50));
        do {
            Thread.sleep(1000);
        } while (pop.isPending()
                && !context.isStopping()
                && !mustHaveEnded(pop)
                && (isCutOff(pop) || context.timestamp() < pushTime));
        if (pop.isPending()) {
            pushAndCheck(key, pop);
        } else if (pop.attempts > 0) {
            // The next round starts meanwhile, so that the member has a wait when the next fault begins.
            context.spawn(key, () -> checkAfterEnd(key, pop));
        }
    }

    private void checkAfterEnd(String key, Request pop) throws InterruptedException {
        while (!context.isStopping() && !mustHaveEnded(pop) && (isCutOff(pop) || pop.abandonedAt != Request.NEVER)) {
            Thread.sleep(1000);
        }
        if (mustHaveEnded(pop)) {
            pushAndCheck(key, pop);
        }
    }

    private boolean isCutOff(Request pop) {
        return context.sessions.cutOffSince(pop.member) != Request.NEVER;
    }

    private boolean mustHaveEnded(Request pop) {
        return hasEndedForGood(pop) || context.sessions.hasExpired(pop.member);
    }

    private boolean hasEndedForGood(Request pop) {
        return pop.succeeded() || pop.failed() || context.sessions.isFenced(pop);
    }

    private void pushAndCheck(String key, Request pop) throws InterruptedException {
        boolean hadEnded = hasEndedForGood(pop);
        boolean hadExpired = context.sessions.hasExpired(pop.member);
        long begin = context.timestamp();
        ClusterClient producer =
                new ClusterClient(context, "producer").timeout(400).retries(10);
        Request push = producer.callUntilSuccess(KeyOperation.push(key, ITEM).command());
        // A wait takes its item in a later turn of its event loop.
        Thread.sleep(100);
        Request read = producer.callUntilSuccess(KeyOperation.range(key).command());
        producer.close();
        // A member that has returned can repeat a pop that it has not given up.
        boolean wasDead = hadEnded || (hadExpired && context.sessions.cutOffSince(pop.member) < begin);
        context.await(() -> !pop.isPending(), () -> "a wait has not received its item:\n  " + pop + "\n  " + push);
        context.count(wasDead ? "ended waits" : "live waits");
        boolean mayHaveTaken = ITEM.equals(pop.value) || (pop.outcome == Request.Outcome.UNKNOWN && !wasDead);
        if (Command.elements(read.value).isEmpty() && !mayHaveTaken) {
            throw new AssertionError(
                    "the item of " + key + " is lost, although the only wait on that list must have ended:\n  " + pop
                            + "\n  " + push + "\n  " + read);
        }
    }

    @Override
    public String toString() {
        return "abandoned waits";
    }
}
