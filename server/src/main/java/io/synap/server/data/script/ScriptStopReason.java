package io.synap.server.data.script;

/** Why a script was ended from outside. The script cannot catch it. */
public enum ScriptStopReason {
    TIME,
    /** It has not yielded to its event loop in time. */
    LOOP_TIME,
    MEMORY,
    KILL,
    SHUTDOWN,
    /** Its host has thrown an exception. */
    FAULT
}
