package io.synap.server.transport.resp;

import org.jspecify.annotations.Nullable;

/** The client of a {@link RespCommandContext}: a connection of the Redis protocol, or a request of another transport. Confined to its event loop. */
public interface RespCaller {
    RespClientState client();

    RespEventLoop loop();

    /** The progress of the current command's earlier slices; null if there were none. */
    @Nullable
    SlicedCommandProgress progress();

    /** Calls the current command again when the operation log has space. */
    void postponeUntilLogSpace();

    /** Yields to other clients, and then calls the current command again. */
    void postponeToNextSlice();

    /** Suspends the current command. No further command runs until it has its reply. */
    SuspendedCommand suspend();

    /** The suspended command; null if there is none. */
    @Nullable
    SuspendedCommand suspension();

    /**
     * Runs an attempt to reply to the suspended command.
     *
     * @param awaitedPosition the log position that must be synced before the reply is sent; 0 for none
     * @return whether the command has stopped waiting
     */
    boolean tryReply(SuspendedCommand command, long awaitedPosition, BlockingCommand.Attempt attempt);

    /** Returns whether the client no longer waits for the reply. */
    boolean isClosing();

    /** Reports the size of a reply that is still being built, for memory accounting; 0 when the reply is complete. */
    void setPartialReplyBytes(long bytes);

    /** Schedules the next slice of building a reply, after other clients have run and when memory is available. */
    void nextSlice(Runnable slice);

    /** Ends the command after an unrecoverable error. If the caller is a connection, it is closed. */
    void failed(Throwable cause);

    /**
     * Checks the encoded reply of a script before its commit. The script is rolled back if this throws.
     *
     * @throws io.synap.protocol.error.SynapException if the transport cannot deliver the reply
     */
    default void checkScriptReply(long address, int length) {}
}
