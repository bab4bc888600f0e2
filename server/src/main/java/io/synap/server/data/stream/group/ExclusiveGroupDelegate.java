package io.synap.server.data.stream.group;

import io.synap.protocol.memory.NativeRange;
import io.synap.server.core.dispatch.CommandCall;

/**
 * Handles exclusive groups on behalf of the room commands that apply to both group types. Confined to one event loop.
 */
public interface ExclusiveGroupDelegate {
    /** Whether an exclusive group of this name reads the room. */
    boolean has(NativeRange room, NativeRange group);

    /**
     * Creates a group with the settings in the call, or checks that the existing group has them, and writes its state.
     *
     * @throws io.synap.protocol.error.SynapException GROUP_EXISTS when a group of this name has other settings or reads
     *     something else
     */
    void put(CommandCall call, NativeRange room, NativeRange group);

    /** Writes a group's state as the result of the call. */
    void get(CommandCall call, NativeRange group);

    void delete(NativeRange group);
}
