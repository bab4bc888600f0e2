package io.synap.server.transport.resp;

import org.jspecify.annotations.Nullable;

/** The client of a {@link RespCommandContext}: a connection of the Redis protocol, or a request of another transport. Confined to its event loop. */
public interface RespCaller {
    RespClientState client();

    RespEventLoop loop();

    /** The progress of the current command's earlier slices; null if there were none. */
    @Nullable
    SlicedCommandProgress progress();

    /** The current command is called again when the log has space. */
    void awaitLog();

    /** The current command is called again after other clients have had their turn. */
    void awaitTurn();

    /** Stops after the current command, until it is answered. */
    SuspendedCommand suspend();

    /**
     * Lets an attempt answer the suspended command.
     *
     * @param awaited the log position that must be synced before the answer is sent; 0 for none
     * @return whether the command does not wait any more
     */
    boolean answer(SuspendedCommand answered, long awaited, BlockingCommand.Attempt attempt);

    /** Whether nobody waits for the reply. */
    boolean isClosing();

    /** Sets the size of a reply that is still being collected; 0 when it is complete. */
    void gathered(long bytes);

    /** Continues to collect that reply after other clients have had their turn, and when there is memory for it. */
    void nextSlice(Runnable slice);

    /** Ends the command after an error that it cannot recover from. A connection is closed. */
    void failed(Throwable cause);
}
