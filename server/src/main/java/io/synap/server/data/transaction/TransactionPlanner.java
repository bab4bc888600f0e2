package io.synap.server.data.transaction;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.protocol.command.CommandFamily;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.CommandTrait;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.wire.TransactionSteps;
import io.synap.server.core.command.CommandShards;
import io.synap.server.core.command.ResourceAccessFilter;
import io.synap.server.core.dispatch.CommandExecutor;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.PendingReply;
import io.synap.server.core.value.JsonArgumentParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.transaction.OpenTransactionRegistry.Step;
import io.synap.server.data.transaction.RedisStepResolver.RedisStep;
import java.util.ArrayList;
import java.util.List;

/**
 * Validates the steps of a transaction before any shard is locked: their names, fields and permissions. It also finds
 * their shards. Confined to one event loop.
 */
final class TransactionPlanner {
    private final CommandExecutor executor;
    private final RedisStepResolver redisSteps;
    private final ConditionParser conditions;
    private final NativeByteString scratch = new NativeByteString();

    TransactionPlanner(CommandExecutor executor, RedisStepResolver redisSteps, ConditionParser conditions) {
        this.executor = executor;
        this.redisSteps = redisSteps;
        this.conditions = conditions;
    }

    /**
     * @param isFirstAccessCheck false if the commands have passed access control when they were queued
     * @throws SynapException an error that names the first invalid step
     */
    List<PlannedStep> plan(List<Step> steps, boolean isFirstAccessCheck) {
        List<PlannedStep> planned = new ArrayList<>(steps.size());
        for (Step step : steps) {
            try {
                planned.add(
                        step.command().equals(TransactionSteps.REQUIRE)
                                ? planRequirement(step)
                                : planCommand(step, isFirstAccessCheck));
            } catch (SynapException e) {
                throw StepErrors.inStep(planned.size(), step.command(), e);
            }
        }
        return planned;
    }

    private PlannedStep planRequirement(Step step) {
        return new PlannedStep.Requirement(conditions.parseRequirement(
                step.payload(), executor.currentReply().identity().permissions()));
    }

    PlannedStep.Command planCommand(Step step, boolean isFirstAccessCheck) {
        CommandRegistry.Entry command = executor.registry().require(step.command());
        CommandSpec spec = command.spec();
        if (!canBeStep(spec)) {
            throw RedisStepResolver.notAllowedError(spec.name());
        }
        JsonObjectReader payload = JsonObjectReader.of(step.payload())
                .allowOnly(command.payloadSchema(executor.currentReply().identity()));
        RedisStep resolved = redisSteps
                .resolve(spec, payload)
                .orElseGet(() -> new RedisStep(spec, names(spec, payload), /* usesUnnamedKeys= */ false));
        authorize(resolved.effective(), resolved.keys(), isFirstAccessCheck);
        CommandShards shards = spec.family() == CommandFamily.JOB
                ? CommandShards.ofJob(payload)
                : CommandShards.ofNames(resolved.effective(), resolved.keys());
        // Halve the heap estimate, which counts two bytes per character.
        long bytes = OpenTransactionRegistry.estimateHeapBytes(step.payload()) / 2;
        return new PlannedStep.Command(
                command, resolved.effective(), payload, resolved.keys(), shards, bytes, resolved.usesUnnamedKeys());
    }

    private static boolean canBeStep(CommandSpec spec) {
        boolean namesKeys = spec.domain() == PermissionDomain.KV
                && !spec.resourceArguments().isEmpty();
        return (namesKeys || spec.retrySafety() == RetrySafety.IN_SESSION || spec.has(CommandTrait.IN_TRANSACTION))
                && !spec.has(CommandTrait.NOT_IN_TRANSACTION);
    }

    private void authorize(CommandSpec spec, List<byte[]> names, boolean isFirstAccessCheck) {
        PendingReply client = executor.currentReply();
        if (isFirstAccessCheck) {
            executor.accessControl().check(spec, client);
        } else {
            executor.accessControl().recheckPermissions(spec, client);
        }
        ResourceAccessFilter accessFilter =
                ResourceAccessFilter.of(spec, client.identity().permissions());
        names.forEach(name -> accessFilter.require(scratch.set(name)));
    }

    /** Returns the names that the client needs permissions on. */
    private List<byte[]> names(CommandSpec spec, JsonObjectReader payload) {
        List<byte[]> names = new ArrayList<>();
        for (CommandSpec.ResourceArgument argument : CommandShards.nameArguments(spec)) {
            if (payload.has(argument.field())) {
                for (JsonNode name : CommandShards.namesIn(payload.requireNode(argument.field()))) {
                    names.add(JsonArgumentParser.parseText(argument.argument(), name, scratch));
                }
            }
        }
        return names;
    }
}
