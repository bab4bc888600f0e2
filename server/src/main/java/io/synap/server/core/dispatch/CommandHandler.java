package io.synap.server.core.dispatch;

/** Executes one command and writes its result. It may be called again from the start if the log had no capacity. */
public interface CommandHandler {
    void handle(CommandCall call);
}
