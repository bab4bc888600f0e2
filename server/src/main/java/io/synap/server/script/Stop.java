package io.synap.server.script;

/** Why a script was ended from outside. The script cannot catch it. */
public enum Stop {
    /** It has run too long for its thread, and can be started again on another. */
    LEAVE,
    TIME,
    MEMORY,
    KILL,
    SHUTDOWN,
    /** Its host has thrown an exception. */
    FAULT
}
