package io.synap.server.data.script;

/** Why a script was ended from outside. The script cannot catch it. */
public enum ScriptStopReason {
    TIME,
    /** The script blocked its event loop for too long. */
    LOOP_TIME,
    MEMORY,
    KILL,
    SHUTDOWN,
    /** A builtin or the {@link ScriptCommandHost} threw an unexpected exception. */
    FAULT
}
