package io.synap.server.data.audit;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.AuditRule;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.protocol.command.RedisCommandFlag;
import io.synap.server.core.command.CommandCatalogue;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that each command of the catalogue that looks destructive or administrative is audited, or exempt for a reason. */
final class AuditCatalogueTest {
    private static final Pattern DESTRUCTIVE_VERB =
            Pattern.compile("flush|purge|delete|remove|destroy|drop|erase|swap|clear|reset|truncate|wipe");

    private static final List<String> EXEMPT = Stream.of(
                    // The handler records an event of its own.
                    "apikey.remove user.create user.change user.remove role.set role.remove replay.delete",
                    "logs.revoke_share benchmark.start server.erase",
                    // Applications change single items, or end their own work, all the time.
                    "queue.remove queue.redrivestop stream.xdel stream.redrive_stop group.leave hash.del key.restore"
                            + " key.sort",
                    "connection.reset logs.undo_correction logs.undo_split logs.knowledge.undo_vote",
                    // The command only reads.
                    "config.show client.list slowlog.list user.list user.get role.list",
                    "server.monitor server.role server.profile",
                    // The command changes only caches or diagnostics.
                    "script.flush slowlog.reset server.slowlog server.latency server.debug benchmark.cancel",
                    "logs.clear_cache logs.reset_breakers performance.set_baseline performance.capture_baselines",
                    "performance.reset_baselines performance.delete_metric",
                    // The command copies data, or is always refused.
                    "server.save server.bgsave server.bgrewriteaof server.failover",
                    // An event is a write, after which the replicas would no longer have the data of their primary.
                    "server.shutdown replication.promote_group")
            .flatMap(line -> Stream.of(line.split(" ", -1)))
            .toList();

    private static boolean needsDecision(CommandSpec command) {
        return DESTRUCTIVE_VERB.matcher(command.name()).find()
                || (command.permission() == Permission.ADMIN && !command.has(RedisCommandFlag.READONLY))
                || (command.isDangerous() && command.writes())
                || command.routes().stream().anyMatch(route -> route.method().equals("DELETE") && route.mutatesData());
    }

    @Test
    void everyDestructiveOrAdministrativeCommandIsAuditedOrExempt() {
        assertThat(CommandCatalogue.ALL)
                .filteredOn(command ->
                        needsDecision(command) && command.auditRules().isEmpty())
                .extracting(CommandSpec::name)
                .as("call auditedAsDestructive or auditedAsAdministrative on the descriptor")
                .containsExactlyInAnyOrderElementsOf(EXEMPT);
    }

    @Test
    void eventsShowOnlyDeclaredArgumentsThatAreNoSecrets() {
        for (CommandSpec command : CommandCatalogue.ALL) {
            for (AuditRule rule : command.auditRules()) {
                assertThat(command.hasSecrets()).as(command.name()).isFalse();
                assertThat(rule.arguments())
                        .as(command.name())
                        .noneMatch(name -> name.matches(".*(value|password|secret|token|url|payload).*"));
                if (command.isCallableByName() && rule.subcommand().isEmpty()) {
                    assertThat(rule.arguments())
                            .as(command.name())
                            .isSubsetOf(command.argumentsNotInPath("").names());
                }
            }
        }
    }
}
