package io.synap.server.simulation.workload;

import java.util.List;

/**
 * Checks that a numbered request has no effect after its reply, even if it has changed nothing. Confined to simulated
 * threads.
 *
 * <p>The first attempt is withheld, as on a stalled connection. It arrives after the reply to the retry, and after
 * another client's write that would give it an effect. A failover or a migration can happen in between.
 */
final class OvertakenAttemptWorkload implements Workload {
    private record Scenario(KeyPool pool, List<KeyOperation> setup, KeyOperation retried, KeyOperation later) {}

    private final WorkloadContext context;
    private final KeyPool strings;
    private final KeyPool lists;

    OvertakenAttemptWorkload(WorkloadContext context) {
        this.context = context;
        strings = new KeyPool(context, List::of, KeyOperation::get);
        lists = new KeyPool(context, List::of, KeyOperation::range);
    }

    @Override
    public void start() {
        ClusterClient retrier = new ClusterClient(context, "retrier")
                .overJson()
                .numbered(true)
                .timeout(1000)
                .retries(3);
        ClusterClient writer =
                new ClusterClient(context, "writer").timeout(1000).retries(3);
        context.spawn(retrier.name, () -> {
            while (!context.isStopping()) {
                round(retrier, writer);
                Thread.sleep(context.random.nextInt(6000));
            }
        });
    }

    private void round(ClusterClient retrier, ClusterClient writer) throws InterruptedException {
        String key = context.newName("overtaken");
        Scenario scenario = drawScenario(key);
        KeyHistory history = scenario.pool.add(List.of(key));
        if (!scenario.setup.isEmpty()) {
            var _ = scenario.pool.execute(writer, history, scenario.setup);
        }
        Request request = retrier.prepare(scenario.retried.command());
        history.add(scenario.retried, request);
        String firstAttempt = retrier.withholdAttempt(request);
        retrier.execute(List.of(request));
        if (request.succeeded()) {
            var _ = scenario.pool.execute(writer, history, List.of(scenario.later));
            Thread.sleep(context.oneIn(2) ? 0 : context.random.nextInt(8000));
            retrier.deliverWithheld(firstAttempt);
            context.count("overtaken attempts");
        }
    }

    private Scenario drawScenario(String key) {
        KeyOperation set = KeyOperation.set(key, "1");
        return context.pick(List.of(
                new Scenario(strings, List.of(), KeyOperation.delete(key), set),
                new Scenario(strings, List.of(), KeyOperation.getAndDelete(key), set),
                new Scenario(strings, List.of(), KeyOperation.setIf(key, "2", /* exists= */ true), set),
                new Scenario(
                        strings,
                        List.of(set),
                        KeyOperation.setIf(key, "2", /* exists= */ false),
                        KeyOperation.delete(key)),
                new Scenario(strings, List.of(), KeyOperation.compareAndSet(key, "1", "2"), set),
                new Scenario(strings, List.of(), KeyOperation.set(key, "2"), set),
                new Scenario(strings, List.of(), KeyOperation.increment(key), set),
                new Scenario(lists, List.of(), KeyOperation.pop(key), KeyOperation.push(key, "1")),
                new Scenario(lists, List.of(), KeyOperation.push(key, "1"), KeyOperation.pop(key))));
    }

    @Override
    public void verify() throws InterruptedException {
        strings.verify();
        lists.verify();
    }

    @Override
    public String toString() {
        return "overtaken attempts";
    }
}
