package io.synap.server.data.script;

/**
 * The limits of one execution of a script.
 *
 * @param millisMax the maximum total run time
 * @param loopMillisMax the maximum time for which a script can block its event loop
 * @param bytesMax the maximum memory of an interpreter, and the maximum size of a result
 */
public record ScriptLimits(int millisMax, int loopMillisMax, long bytesMax) {
    public static final ScriptLimits DEFAULTS = new ScriptLimits(30_000, 2000, 64L << 20);
}
