package io.synap.server.data.transaction;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.core.value.JsonObjectReader;
import java.util.List;
import java.util.Optional;

/** Describes the steps that are executed as Redis commands, whose keys only their translation reveals. */
public interface RedisStepResolver {
    /**
     * @param effective the carried Redis command of a pass-through such as {@code redis.call}, otherwise the step's own
     * @param usesUnnamedKeys whether it can use other keys too, as a script can
     */
    record RedisStep(CommandSpec effective, List<byte[]> keys, boolean usesUnnamedKeys) {}

    /**
     * Returns empty if the command has a handler of its own.
     *
     * @throws SynapException if the arguments are invalid, or no transaction can contain the carried command
     */
    Optional<RedisStep> resolve(CommandSpec command, JsonObjectReader payload);

    static SynapException notAllowedError(String command) {
        return new SynapException(ErrorCode.NOT_SUPPORTED, "'" + command + "' cannot be part of a transaction");
    }
}
