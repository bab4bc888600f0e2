package io.synap.server.transport.resp;

/** The work of a long command, see {@link RespCommandContext#runResumable}. Confined to one event loop. No lock is held between two steps. */
public interface ResumableCommand extends AutoCloseable {
    /** The target number of items per step. */
    int ITEMS_PER_STEP = 256;

    /** Does a part of the work. The last step writes the reply and returns true. */
    boolean step(RespCommandContext request);

    /** Returns whether the command changes nothing before its last step, so that the next leader can restart it. */
    default boolean isRetryable() {
        return false;
    }

    /** Releases the command's resources. Also called if the command ends early. */
    @Override
    void close();
}
