package io.synap.server.data.queue;

import io.synap.engine.queue.Queue;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.oplog.QueueSetting;
import io.synap.server.core.node.RestrictionException;
import java.util.EnumMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Keeps clients from changing the queue settings that belong to the server. Stateless. */
final class QueueSettingGuard {
    private QueueSettingGuard() {}

    /** Whether only the server changes the setting. */
    static boolean belongsToServer(QueueSetting setting) {
        return setting == QueueSetting.JOB_HANDLER
                || setting == QueueSetting.OUTCOMES_MAX
                || setting == QueueSetting.OUTCOME_TTL_MILLIS
                || setting == QueueSetting.OUTCOME_BYTES_MAX;
    }

    /**
     * Returns a client's changes without the {@linkplain QueueSetting#isExtended extended} settings that keep their
     * value. A client can therefore send back all settings that it has read, at every feature level.
     *
     * @param queue null if it does not exist; otherwise the caller holds the lock of its shard
     * @throws io.synap.protocol.error.SynapException NO_PERMISSION if a setting of the server would change
     */
    static Map<QueueSetting, Long> allowedChanges(@Nullable Queue queue, Map<QueueSetting, Long> changes) {
        Map<QueueSetting, Long> allowed = new EnumMap<>(QueueSetting.class);
        changes.forEach((setting, value) -> {
            if (setting.isExtended() && value == (queue == null ? setting.defaultValue() : queue.setting(setting))) {
                return;
            }
            if (belongsToServer(setting)) {
                throw new RestrictionException(
                        ErrorCode.NO_PERMISSION, "only the server changes '" + QueueSettingNames.of(setting) + "'");
            }
            allowed.put(setting, value);
        });
        return allowed;
    }
}
