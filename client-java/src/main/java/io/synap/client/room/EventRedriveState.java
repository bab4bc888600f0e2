package io.synap.client.room;

import io.synap.client.wire.Value;

/**
 * The progress of a shared group's dead-letter redrive. Immutable.
 *
 * @param halted whether it stopped because the redriven events were dead-lettered again
 */
public record EventRedriveState(boolean active, boolean halted, long redriven, long diedAgain) {
    static EventRedriveState read(Value value) {
        return new EventRedriveState(
                value.get("active").flag(),
                value.get("halted").flag(),
                value.get("redriven").integer(),
                value.get("died_again").integer());
    }
}
