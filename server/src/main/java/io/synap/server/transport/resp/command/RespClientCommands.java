package io.synap.server.transport.resp.command;

import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.account.ConnectionCommandDescriptors;
import io.synap.server.core.node.ClientRegistry;
import io.synap.server.transport.resp.ClientPauseGate.ClientPause;
import io.synap.server.transport.resp.RespClientListEntry;
import io.synap.server.transport.resp.RespClientState;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.RespConnection;
import io.synap.server.transport.resp.RespSharedState;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** CLIENT: shows, changes and closes connections. Confined to one event loop. */
final class RespClientCommands {
    /** The maximum length of the names that a client gives itself; they stay on the heap. */
    private static final int NAME_BYTES_MAX = 1024;

    private final RespSharedState shared;
    private final AccountAuthenticator accounts;

    RespClientCommands(RespSharedState shared, AccountAuthenticator accounts) {
        this.shared = shared;
        this.accounts = accounts;
    }

    /** Registers the subcommands with their Redis arity; a negative arity is a minimum. */
    void register(RespCommandTable table) {
        SubcommandDispatcher client = new SubcommandDispatcher("CLIENT");
        client.add(
                "ID",
                2,
                "Return the id of this connection.",
                call -> call.reply().integer(clientState(call).visibleId()));
        client.add("INFO", 2, "Describe this connection.", this::info);
        client.add("LIST", -2, "Describe all connections.", AdminSubcommand.of(this::list));
        client.add("GETNAME", 2, "Return this connection's name.", RespClientCommands::getName);
        client.add("SETNAME", 3, "Name this connection.", RespClientCommands::setName);
        client.add("SETINFO", 4, "Set the name or version of the client library.", RespClientCommands::setInfo);
        client.add(
                "CAPA", -3, "Accepted; it has no effect.", call -> call.reply().ok());
        client.add("KILL", -3, "Close connections.", AdminSubcommand.of(this::kill));
        client.add("NO-EVICT", 3, "Accepted; connections are not evicted.", RespClientCommands::acceptIgnoredSwitch);
        client.add("NO-TOUCH", 3, "Accepted; it has no effect.", RespClientCommands::acceptIgnoredSwitch);
        client.add("REPLY", 3, "Turn replies on or off.", RespClientCommands::setReplyMode);
        RespTrackingCommands.register(client);
        client.add("UNBLOCK", -3, "Unblock a waiting connection.", AdminSubcommand.of(this::unblock));
        client.add("PAUSE", -3, "Pause all commands, or only those that write.", AdminSubcommand.of(this::pause));
        client.add("UNPAUSE", 2, "End the pause.", AdminSubcommand.of(this::unpause));
        table.add(ConnectionCommandDescriptors.CLIENT, client);
    }

    private static RespClientState clientState(RespCommandContext call) {
        return call.connection().client();
    }

    static String checkedName(String name) {
        return requirePrintable(name, "Client names");
    }

    private static String requirePrintable(String text, String label) {
        if (text.length() > NAME_BYTES_MAX) {
            throw RespCommandContext.error(label + " cannot be longer than " + NAME_BYTES_MAX + " bytes.");
        }
        if (text.chars().anyMatch(c -> c < '!' || c > '~')) {
            throw RespCommandContext.error(label + " cannot contain spaces, newlines or special characters.");
        }
        return text;
    }

    private static void getName(RespCommandContext call) {
        String name = clientState(call).name();
        if (name.isEmpty()) {
            call.reply().nullBulk();
        } else {
            call.reply().bulk(name);
        }
    }

    private static void setName(RespCommandContext call) {
        clientState(call).setName(checkedName(call.text(2)));
        call.reply().ok();
    }

    private static void setInfo(RespCommandContext call) {
        String value = requirePrintable(call.text(3), call.text(2).toLowerCase(Locale.ROOT));
        if (call.is(2, "LIB-NAME")) {
            clientState(call).setLibraryName(value);
        } else if (call.is(2, "LIB-VER")) {
            clientState(call).setLibraryVersion(value);
        } else {
            throw RespCommandContext.error("Unrecognized option '" + call.text(2) + "'");
        }
        call.reply().ok();
    }

    private static void acceptIgnoredSwitch(RespCommandContext call) {
        if (!call.is(2, "ON") && !call.is(2, "OFF")) {
            throw RespCommandContext.syntaxError();
        }
        call.reply().ok();
    }

    private static void setReplyMode(RespCommandContext call) {
        if (!clientState(call).applyClientReplyCommand(call.arguments())) {
            throw RespCommandContext.syntaxError();
        }
        if (call.is(2, "ON")) {
            call.reply().ok();
        }
    }

    private void unblock(RespCommandContext call) {
        if (call.count() > 4) {
            throw SubcommandDispatcher.wrongArguments(call, "CLIENT");
        }
        if (call.count() == 4 && !call.is(3, "TIMEOUT") && !call.is(3, "ERROR")) {
            throw RespCommandContext.error("CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        }
        RespConnection connection = shared.connectionRegistry().byVisibleId(clientState(call), call.integer(2));
        boolean withError = call.count() == 4 && call.is(3, "ERROR");
        call.reply().integer(connection != null && connection.blockReasons().unblock(withError) ? 1 : 0);
    }

    private void pause(RespCommandContext call) {
        if (call.count() > 4) {
            throw SubcommandDispatcher.wrongArguments(call, "CLIENT");
        }
        boolean pausesAll = call.count() == 3 || call.is(3, "ALL");
        if (!pausesAll && !call.is(3, "WRITE")) {
            throw RespCommandContext.error("CLIENT PAUSE mode must be WRITE or ALL");
        }
        long now = call.access().now();
        shared.pause(new ClientPause(now + call.timeoutMillis(2), pausesAll), now);
        call.loop().pauseGate().refresh();
        // A command in a transaction or script cannot wait.
        if (call.isAtomic()) {
            call.reply().ok();
            return;
        }
        SuspendedCommand waiting = call.connection().suspend();
        // Batches of other event loops may have started before the pause. The reply is sent when they have ended.
        shared.afterCurrentBatches(() -> waiting.completeFromAnyThread(RespReplyEncoder::ok));
    }

    private void unpause(RespCommandContext call) {
        shared.unpause();
        call.loop().pauseGate().refresh();
        call.reply().ok();
    }

    private void info(RespCommandContext call) {
        call.reply()
                .verbatim(RespClientListEntry.describe(
                                call.connection(), call.access().now()) + "\n");
    }

    private void list(RespCommandContext call) {
        Predicate<RespClientState> filter = candidate -> true;
        if (call.count() == 4 && call.is(2, "TYPE")) {
            filter = parseTypeFilter(call, 3);
        } else if (call.count() > 3 && call.is(2, "ID")) {
            List<Long> ids = new ArrayList<>();
            for (int i = 3; i < call.count(); i++) {
                ids.add(parseClientId(call, i, "Invalid client ID"));
            }
            filter = candidate -> ids.contains(candidate.id());
        } else if (call.count() != 2) {
            throw RespCommandContext.syntaxError();
        }
        StringBuilder text = new StringBuilder();
        List<RespConnection> connections =
                new ArrayList<>(shared.connectionRegistry().all());
        connections.sort(
                Comparator.comparingLong(candidate -> candidate.client().id()));
        for (RespConnection candidate : connections) {
            if (filter.test(candidate.client())) {
                text.append(RespClientListEntry.describe(
                                candidate, call.access().now()))
                        .append('\n');
            }
        }
        call.reply().verbatim(text.toString());
    }

    private static Predicate<RespClientState> parseTypeFilter(RespCommandContext call, int argument) {
        String type = call.text(argument).toLowerCase(Locale.ROOT);
        return switch (type) {
            case "normal" -> candidate -> !candidate.isSubscriber();
            case "pubsub" -> RespClientState::isSubscriber;
            case "replica", "slave", "master" -> candidate -> false;
            default -> throw RespCommandContext.error("Unknown client type '" + call.text(argument) + "'");
        };
    }

    private static long parseClientId(RespCommandContext call, int argument, String errorMessage) {
        long id = call.integerOr(argument, 0);
        if (id < 1) {
            throw RespCommandContext.error(errorMessage);
        }
        return id;
    }

    private void kill(RespCommandContext call) {
        if (call.count() == 3) {
            killByAddress(call);
            return;
        }
        if (call.count() % 2 != 0) {
            throw RespCommandContext.syntaxError();
        }
        Predicate<RespConnection> matches = candidate -> true;
        boolean skipMe = true;
        boolean hasIdOrAddress = false;
        boolean hasOtherFilter = false;
        for (int i = 2; i < call.count(); i += 2) {
            if (call.is(i, "SKIPME")) {
                skipMe = parseYesOrNo(call, i + 1);
            } else {
                matches = matches.and(parseKillFilter(call, i));
                boolean isIdOrAddress = call.is(i, "ID") || call.is(i, "ADDR");
                hasIdOrAddress |= isIdOrAddress;
                hasOtherFilter |= !isIdOrAddress;
            }
        }
        int killed = 0;
        for (RespConnection candidate : shared.connectionRegistry().all()) {
            if (matches.test(candidate) && !(skipMe && candidate == call.connection())) {
                killConnection(call, candidate);
                killed++;
            }
        }
        if (killed == 0 && hasIdOrAddress && !hasOtherFilter) {
            killed = killOnOtherTransports(call);
        }
        call.reply().integer(killed);
    }

    /**
     * Closes matching connections of other transports, and returns their number. Only the ID and ADDR filters apply to
     * them.
     */
    private int killOnOtherTransports(RespCommandContext call) {
        Predicate<ClientRegistry.Client> matches =
                candidate -> shared.connectionRegistry().byId(candidate.id()) == null;
        for (int i = 2; i < call.count(); i += 2) {
            String value = call.text(i + 1);
            if (call.is(i, "ID")) {
                matches = matches.and(candidate -> Long.toString(candidate.id()).equals(value));
            } else if (call.is(i, "ADDR")) {
                matches = matches.and(candidate -> candidate.address().equals(value));
            }
        }
        return shared.node().clients().disconnect(matches);
    }

    private static boolean parseYesOrNo(RespCommandContext call, int argument) {
        if (!call.is(argument, "YES") && !call.is(argument, "NO")) {
            throw RespCommandContext.syntaxError();
        }
        return call.is(argument, "YES");
    }

    private Predicate<RespConnection> parseKillFilter(RespCommandContext call, int option) {
        String value = call.text(option + 1);
        if (call.is(option, "ID")) {
            long id = parseClientId(call, option + 1, "client-id should be greater than 0");
            return candidate -> candidate.client().id() == id;
        }
        if (call.is(option, "ADDR")) {
            return candidate -> candidate.client().address().equals(value);
        }
        if (call.is(option, "LADDR")) {
            return candidate -> candidate.client().localAddress().equals(value);
        }
        if (call.is(option, "TYPE")) {
            Predicate<RespClientState> type = parseTypeFilter(call, option + 1);
            return candidate -> type.test(candidate.client());
        }
        if (call.is(option, "USER")) {
            String user = call.utf8(option + 1);
            if (!user.equals("default") && accounts.directory().user(user) == null) {
                throw RespCommandContext.error("No such user '" + value + "'");
            }
            return candidate -> candidate.client().user().equals(user);
        }
        throw RespCommandContext.syntaxError();
    }

    private void killByAddress(RespCommandContext call) {
        String address = call.text(2);
        @Nullable RespConnection target = null;
        for (RespConnection candidate : shared.connectionRegistry().all()) {
            if (candidate.client().address().equals(address)) {
                target = candidate;
            }
        }
        if (target != null) {
            killConnection(call, target);
        } else if (shared.node()
                        .clients()
                        .disconnect(candidate -> candidate.address().equals(address))
                == 0) {
            throw RespCommandContext.error("No such client");
        }
        call.reply().ok();
    }

    private static void killConnection(RespCommandContext call, RespConnection victim) {
        if (victim == call.connection()) {
            victim.closeWhenSent();
        } else {
            victim.abortFromAnyThread();
        }
    }
}
