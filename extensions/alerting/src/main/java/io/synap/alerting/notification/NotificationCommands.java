package io.synap.alerting.notification;

import io.synap.alerting.descriptor.NotificationDescriptors;
import io.synap.extension.command.ExtensionHandler;
import io.synap.logs.store.LogProjectStore;
import io.synap.protocol.command.CommandSpec;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;

/** The commands on channels, silences and the history. Thread-safe. */
public final class NotificationCommands {
    private NotificationCommands() {}

    /** @param users gives the ids of the rules of a project that notify a channel */
    public static Map<CommandSpec, ExtensionHandler> handlers(
            LogProjectStore store, NotificationDispatcher channels, BiFunction<String, String, List<String>> users) {
        Map<CommandSpec, ExtensionHandler> all =
                new HashMap<>(new NotificationChannelCommands(store, channels, users).handlers());
        all.putAll(new NotificationDeliveryCommands(store, channels).handlers());
        all.putAll(new AlertSilenceCommands(store).handlers());
        all.put(
                NotificationDescriptors.ALERT_HISTORY,
                request -> AlertHistory.list(store.rooms(request.project()), request));
        return all;
    }
}
