package io.synap.analysis.notification;

import io.synap.analysis.command.Handler;
import io.synap.analysis.command.LogCommand;
import io.synap.analysis.store.LogStore;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/** The commands on channels, silences and the history. Thread-safe. */
public final class NotificationCommands {
    /** The start of all paths of alerts. */
    public static final String ALERTS = LogCommand.PROJECT + "/alerts";

    public static final List<LogCommand> COMMANDS = Stream.of(
                    ChannelCommands.COMMANDS,
                    DeliveryCommands.COMMANDS,
                    SilenceCommands.COMMANDS,
                    List.of(History.LIST))
            .flatMap(List::stream)
            .toList();

    private NotificationCommands() {}

    /** @param users gives the ids of the rules of a project that notify a channel */
    public static Map<LogCommand, Handler> handlers(
            LogStore store, Channels channels, BiFunction<String, String, List<String>> users) {
        Map<LogCommand, Handler> all = new HashMap<>(new ChannelCommands(store, channels, users).handlers());
        all.putAll(new DeliveryCommands(store, channels).handlers());
        all.putAll(new SilenceCommands(store).handlers());
        all.put(History.LIST, request -> History.list(store.rooms(request.project()), request));
        return all;
    }
}
