package io.synap.client.transaction;

import io.synap.client.error.SynapClientException;
import io.synap.client.transport.Call;
import io.synap.client.transport.Feed;
import io.synap.client.transport.TransactionParticipant.Step;
import io.synap.client.transport.Transport;
import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * The transport of the families in a transaction. It keeps their calls as steps, and answers them after the commit.
 * Confined to the thread that builds the transaction until {@link #end}; it does not change afterwards.
 */
final class StepRecorder implements Transport {
    private final List<Step> steps = new ArrayList<>();
    /** By the index of their step. A condition has no call. */
    private final Map<Integer, Call<?>> calls = new LinkedHashMap<>();

    private final Consumer<Step> onStep;

    private volatile boolean isOpen = true;

    StepRecorder(Consumer<Step> onStep) {
        this.onStep = onStep;
    }

    @Override
    public void send(Call<?> call) {
        // The copy of a step is sent later, and the caller of a generic command can still change the original.
        add(call.command().name(), call.arguments().copy());
        calls.put(steps.size() - 1, call);
        call.setAwaitsCommit(true);
    }

    void add(String command, Arguments arguments) {
        ensureOpen();
        Step step = new Step(command, arguments);
        onStep.accept(step);
        steps.add(step);
    }

    void ensureOpen() {
        if (!isOpen) {
            throw new IllegalStateException("the transaction has ended; start another one");
        }
    }

    /** Takes no more steps, and returns those that it has. */
    List<Step> end() {
        ensureOpen();
        isOpen = false;
        calls.values().forEach(call -> call.setAwaitsCommit(false));
        return steps;
    }

    void answer(List<Value> results) {
        calls.forEach((index, call) -> call.answered(TransactionReply.payload(results.get(index))));
    }

    void fail(SynapClientException reason) {
        calls.values().forEach(call -> call.failed(reason));
    }

    @Override
    public boolean defersCalls() {
        return true;
    }

    @Override
    public Feed open(Feed.Request request, Feed.Listener listener) {
        throw new IllegalStateException("a subscription cannot be part of a transaction");
    }

    @Override
    public boolean isConnected() {
        return false;
    }

    @Override
    public void close() {}
}
