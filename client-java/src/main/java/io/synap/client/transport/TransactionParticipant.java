package io.synap.client.transport;

import io.synap.client.wire.Arguments;
import io.synap.client.wire.Value;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** A worker whose handlers can settle their items in a transaction. Thread-safe; it must neither block nor throw. */
public interface TransactionParticipant {
    /** A command of a transaction. Its arguments must not be modified. */
    record Step(String command, Arguments arguments) {
        private static final Set<String> SETTLING = Set.of("ack", "nack", "reject");

        /** The receipts that it acks, nacks or rejects, if it is a command of this family ("queue" or "stream"). */
        public List<String> settledReceipts(String family) {
            List<String> receipts = new ArrayList<>();
            if (command.startsWith(family + ".") && SETTLING.contains(command.substring(family.length() + 1))) {
                arguments.get("receipt").textIfAny().ifPresent(receipts::add);
                Value several = arguments.get("receipts");
                if (!several.isNull()) {
                    several.elements().forEach(each -> receipts.add(each.text()));
                }
            }
            return receipts;
        }
    }

    /** Commits the offset after an event in a transaction. */
    @FunctionalInterface
    interface OffsetCommit {
        /** @param send sends the transaction with these steps at its end */
        CompletionStage<?> run(Function<List<Step>, CompletionStage<?>> send);
    }

    /** Receives each step when it is added to a transaction. The server has not validated it. */
    default void stepAdded(Step step, TransactionOutcome outcome) {}

    /** Receives the steps of a committed transaction, before the client reads any later response. */
    default void committed(List<Step> steps) {}

    /** Returns empty unless a handler of this worker has the event. That attempt then depends on the outcome. */
    default Optional<OffsetCommit> offsetCommit(Object event, TransactionOutcome outcome) {
        return Optional.empty();
    }
}
