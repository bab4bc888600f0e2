package io.synap.server.data.script;

/** Why a script was ended from outside. The script cannot catch it, and its writes are rolled back. */
public enum ScriptStopReason {
    TIME,
    /** The script blocked its event loop for too long. */
    LOOP_TIME,
    MEMORY,
    /** A command has met a limit that only Synap has. */
    REFUSED,
    KILL,
    SHUTDOWN,
    /** A builtin or the {@link ScriptCommandHost} threw an unexpected exception. */
    FAULT
}
