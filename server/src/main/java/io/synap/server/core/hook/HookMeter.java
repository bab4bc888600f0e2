package io.synap.server.core.hook;

/** Counts the calls of all event loops. Thread-safe. */
public interface HookMeter {
    /** @param result allowed, refused, failed or overloaded */
    void ended(HookType hook, String result, long nanos);
}
