package io.synap.replication.replica;

import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A connection to another server, which carries frames. Thread-safe. */
public interface ReplicationLink extends Closeable {
    /** The size of the largest frame. */
    int FRAME_BYTES_MAX = 1 << 20;

    /** Sends a frame, which must not be changed afterwards. Frames that cannot be sent are lost with the link. */
    void send(byte[] frame);

    /** The size of the frames that the network has not taken yet. */
    long unsentBytes();

    /**
     * The next frame that has arrived; null if there is none yet.
     *
     * @throws IOException if the link has ended, after everything that had arrived was returned
     */
    byte @Nullable [] receive() throws IOException;

    /** Sets an action that runs, on any thread, when one of the other methods would return something else than before. */
    void onChange(Runnable wake);

    /** The address of the other server. */
    String peer();

    /** Ends the link after everything was sent. */
    @Override
    void close();
}
