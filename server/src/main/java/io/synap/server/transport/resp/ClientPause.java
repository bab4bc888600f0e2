package io.synap.server.transport.resp;

/**
 * A CLIENT PAUSE: all commands, or only those that write, wait until a time. Immutable.
 *
 * <p>Unlike in Redis 7.0, CLIENT itself never waits, so that CLIENT UNPAUSE is always executed.
 *
 * @param untilMillis in the node's time
 */
public record ClientPause(long untilMillis, boolean all) {
    private static final String EXEMPT = "client";

    boolean isOver(long nowMillis) {
        return nowMillis >= untilMillis;
    }

    boolean holds(RespClientState client, RespCommandEntry command) {
        MultiExecTransaction transaction = client.transaction();
        boolean executes = transaction != null && transaction.changes() && command.isExec();
        return (all || executes || command.writes() || command.publishes() || command.isScriptThatMayWrite())
                && !command.lowerName().equals(EXEMPT);
    }

    /** Combines both: the later end and the larger set of commands. */
    ClientPause with(ClientPause other) {
        return new ClientPause(Math.max(untilMillis, other.untilMillis), all || other.all);
    }
}
