package io.synap.server.cli;

/** The exit codes of the program; some are those of sysexits.h. */
public final class ServerExitCodes {
    public static final int OK = 0;
    /** The command failed; the message has the reason. */
    public static final int FAILED = 1;
    /** The command line or a setting is wrong. */
    public static final int USAGE = 2;
    /** The data directory is damaged. */
    public static final int DAMAGED = 65;
    /** The server stopped after a failure. */
    public static final int FAULT = 70;

    private ServerExitCodes() {}
}
