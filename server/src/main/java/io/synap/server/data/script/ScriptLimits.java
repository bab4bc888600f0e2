package io.synap.server.data.script;

/**
 * The limits of one execution of a script.
 *
 * @param loopMillisMax the time for which a script can block its event loop
 * @param bytesMax the memory of an interpreter, and the size of a result
 */
public record ScriptLimits(int millisMax, int loopMillisMax, long bytesMax) {
    public static final ScriptLimits DEFAULTS = new ScriptLimits(30_000, 2000, 64L << 20);
}
