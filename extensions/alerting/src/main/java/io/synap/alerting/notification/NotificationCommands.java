package io.synap.alerting.notification;

import io.synap.extension.command.ExtensionHandler;
import io.synap.extension.command.LogCommand;
import io.synap.logs.store.LogProjectStore;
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
                    NotificationChannelCommands.COMMANDS,
                    NotificationDeliveryCommands.COMMANDS,
                    AlertSilenceCommands.COMMANDS,
                    List.of(AlertHistory.LIST))
            .flatMap(List::stream)
            .toList();

    private NotificationCommands() {}

    /** @param users gives the ids of the rules of a project that notify a channel */
    public static Map<LogCommand, ExtensionHandler> handlers(
            LogProjectStore store, NotificationDispatcher channels, BiFunction<String, String, List<String>> users) {
        Map<LogCommand, ExtensionHandler> all =
                new HashMap<>(new NotificationChannelCommands(store, channels, users).handlers());
        all.putAll(new NotificationDeliveryCommands(store, channels).handlers());
        all.putAll(new AlertSilenceCommands(store).handlers());
        all.put(AlertHistory.LIST, request -> AlertHistory.list(store.rooms(request.project()), request));
        return all;
    }
}
