package io.synap.server.transport.resp;

import io.synap.server.core.node.WatchedKeys;
import io.synap.server.transport.resp.ClientTrackingState.Mode;
import io.synap.server.transport.resp.relay.RelayCheckpoint;
import java.util.regex.Pattern;

/** A connection in the client list of the HTTP API; the static methods give the fields of CLIENT LIST. Immutable. */
public record RespClientListEntry(
        long id, String address, String user, String name, String lastCommand, long ageSeconds, long idleSeconds) {
    /** Characters that would end a field or a line of the list. */
    private static final Pattern SEPARATORS = Pattern.compile("[\\s\\p{Cntrl}]");

    static RespClientListEntry of(RespClientState client, long nowMillis) {
        return new RespClientListEntry(
                client.id(),
                client.address(),
                client.identity().user(),
                client.name(),
                client.lastCommand(),
                (nowMillis - client.createdMillis()) / 1000,
                Math.max(0, nowMillis - client.lastActiveMillis()) / 1000);
    }

    /** The line of a connection in CLIENT LIST. */
    public static String describe(RespConnection connection, long now) {
        RespClientState client = connection.client();
        MultiExecTransaction transaction = client.transaction();
        return "id=" + client.id()
                + " addr=" + client.address()
                + " laddr=" + client.localAddress()
                + " fd=-1 name=" + client.name()
                + " age=" + (now - client.createdMillis()) / 1000
                + " idle=" + Math.max(0, now - client.lastActiveMillis()) / 1000
                + " flags=" + flags(connection)
                + " db=" + client.database() + " sub=" + client.channelSubscriptionCount()
                + " psub=" + client.patternSubscriptionCount()
                + " ssub=" + client.shardChannelSubscriptionCount()
                + " multi=" + (transaction == null ? -1 : transaction.commandCount())
                + " qbuf=0 qbuf-free=0 argv-mem=0 multi-mem=" + client.transactionBufferBytes()
                + " rbs=0 rbp=0 obl=0 oll=0 omem=" + connection.buffers().accountedBytes() + " tot-mem="
                + connection.buffers().accountedBytes()
                + " events=r cmd=" + client.lastCommand()
                + " user=" + SEPARATORS.matcher(client.user()).replaceAll("_") + " redir="
                + redirect(client) + " resp="
                + (client.isResp3() ? 3 : 2)
                + " lib-name=" + client.libraryName()
                + " lib-ver=" + client.libraryVersion()
                + " tot-net-in=" + client.bytesIn()
                + " tot-net-out=" + client.bytesOut();
    }

    /** Whether a command of this connection waits. Another thread may see an earlier state. */
    public static boolean isWaiting(RespConnection connection) {
        return connection.blockReasons().has(RespBlockReasons.SUSPENDED | RespBlockReasons.PAUSED);
    }

    private static String flags(RespConnection connection) {
        RespClientState client = connection.client();
        WatchedKeys watch = client.watchedKeys();
        String flags = (client.isSubscriber() ? "P" : "")
                + (client.transaction() != null || connection.route().hasUpstreamFlag(RelayCheckpoint.IN_TRANSACTION)
                        ? "x"
                        : "")
                + (isWaiting(connection) || connection.route().hasUpstreamFlag(RelayCheckpoint.BLOCKED) ? "b" : "")
                + trackingFlags(client)
                + (watch != null && watch.isDirty() ? "d" : "");
        return flags.isEmpty() ? "N" : flags;
    }

    /** Returns the client ID that invalidations are redirected to: -1 without tracking, 0 without a redirection. */
    public static long redirect(RespClientState client) {
        ClientTrackingState tracking = client.tracking();
        return tracking == null ? -1 : tracking.options().redirect();
    }

    private static String trackingFlags(RespClientState client) {
        ClientTrackingState tracking = client.tracking();
        return tracking == null
                ? ""
                : "t" + (tracking.isRedirectBroken() ? "R" : "")
                        + (tracking.options().mode() == Mode.BCAST ? "B" : "");
    }
}
