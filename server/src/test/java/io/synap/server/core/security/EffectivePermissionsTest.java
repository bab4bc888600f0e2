package io.synap.server.core.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.Permission;
import io.synap.protocol.command.PermissionDomain;
import io.synap.protocol.error.SynapException;
import io.synap.server.data.stream.subscription.RoomSubscriptionContext;
import java.lang.foreign.Arena;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EffectivePermissionsTest {
    private static final NamespaceResolver NAMESPACES = new NamespaceResolver(
            List.of(namespace("chat.", /* subscribeHook= */ true), namespace("open.", /* subscribeHook= */ false)));

    @ParameterizedTest
    @CsvSource({
        "news-?, news-1, true",
        "news-?, news-12, false",
        "news-?, news-*, false",
        "news-[ab], news-a, true",
        "news-[ab], news-[ab], false",
        "news.*, news.*, true",
        "news.*, news.>, true",
        "news.*, news.#, false",
        "news*, news.#, true",
        "news.*, *, false",
        "news.*, [.#, false",
        "room#1, room#1, true",
        "a>b.*, a>b.*, true",
        "news.#, news.#, false",
        "news.>, news.>, false",
        "news.*.eu, news.*.eu, true",
        "news.*.eu, news.*, false",
        "*-mine, *[^Z]-mine, true",
        "*-mine, *[^\\]-mine, false",
        "*-mine, *[^Z-]-mine, false",
        "inbox-${user}, inbox-a*b, false",
        "inbox-${user}, inbox-ann, true",
    })
    void patternIsAllowedOnlyIfTheGrantCoversEveryMatchingChannel(String granted, String pattern, boolean allowed) {
        EffectivePermissions permissions =
                EffectivePermissions.of(List.of(PermissionGrant.of("pubsub:" + granted, List.of("read"))), "ann");
        assertThat(mayRead(permissions, pattern)).isEqualTo(allowed);
    }

    @ParameterizedTest
    @CsvSource({
        "news.*, *, news.*, true",
        "news.*, *, news.eu, true",
        "news.*, *, *, false",
        "news.*, *, sport.*, false",
        "news.eu, news.*, news.*, false",
        "*, news.*, news.*, true",
        "*, news.*, *, false",
    })
    void patternOfAnApiKeyNeedsTheGrantsOfBothTheKeyAndItsOwner(
            String ofOwner, String ofKey, String pattern, boolean allowed) {
        EffectivePermissions key =
                granted("pubsub:" + ofKey, "read").intersectedWith(granted("pubsub:" + ofOwner, "read"));

        assertThat(mayRead(key, pattern)).isEqualTo(allowed);
    }

    @Test
    void userNameSubstitutedIntoAGrantIsNeverAWildcard() {
        List<PermissionGrant> own = List.of(PermissionGrant.of("pubsub:inbox.${user}", List.of("read")));
        for (String user : List.of("*", ">", "\u0001\u0002", "\u00ff", "\u00ff\u00ff")) {
            EffectivePermissions permissions = EffectivePermissions.of(own, user);
            assertThat(mayRead(permissions, "inbox.*")).isFalse();
            assertThat(mayRead(permissions, "inbox.>")).isFalse();
        }
    }

    @ParameterizedTest
    @CsvSource({
        "audit-log, false",
        "audit-log-2, true",
        "synap-audit, false",
        "synap-audit-2026, false",
        "synap-audi, true",
    })
    void readPermissionOnAllStreamsDoesNotCoverAuditLogStreams(String room, boolean allowed) {
        EffectivePermissions permissions =
                EffectivePermissions.of(List.of(PermissionGrant.of("stream", List.of("read"))), "ann");
        byte[] name = room.getBytes(StandardCharsets.UTF_8);
        assertThat(permissions.allows(PermissionDomain.STREAM, Permission.READ, name))
                .isTrue();
        assertThat(permissions
                        .withInternalNamesProtected("audit-log")
                        .allows(PermissionDomain.STREAM, Permission.READ, name))
                .isEqualTo(allowed);
    }

    @ParameterizedTest
    @CsvSource({
        "stream, stream, READ, {logs}:catalogue, false",
        "stream, stream, READ, {logs}:jobs, false",
        "stream, stream, READ, {logs}:shares, false",
        "stream, stream, READ, {logs}:records:shop, false",
        "stream, stream, WRITE, {logs}:analyses:shop, false",
        "stream, stream, CONFIGURE, {logs}:records:shop, false",
        "stream, stream, WRITE, {logs}, true",
        "stream, stream:{logs}:*, READ, {logs}:catalogue, false",
        "stream:{logs}:*, stream:{logs}:*, WRITE, {logs}:catalogue, true",
        "stream:{logs}:*, *, READ, {logs}:catalogue, true",
        "*, stream:{logs}:*, READ, {logs}:catalogue, true",
        "*, stream, READ, {logs}:catalogue, false",
    })
    void wildcardGrantOpensNoInternalRoom(
            String ofOwner, String ofKey, Permission permission, String room, boolean allowed) {
        EffectivePermissions key = EffectivePermissions.of(List.of(PermissionGrant.of(ofKey, List.of("*"))), "ann")
                .intersectedWith(EffectivePermissions.of(List.of(PermissionGrant.of(ofOwner, List.of("*"))), "ann"))
                .withInternalNamesProtected(EffectivePermissions.AUDIT_PREFIX);
        assertThat(key.allows(PermissionDomain.STREAM, permission, room.getBytes(StandardCharsets.UTF_8)))
                .isEqualTo(allowed);
    }

    @ParameterizedTest
    @CsvSource({
        "read, true, chat.a, false",
        "read, true, open.a, true",
        "read, true, other, true",
        "admin, true, chat.a, true",
        "admin, false, chat.a, false",
    })
    void onlyABackendReadsTheChannelsOfAGuardedNamespace(
            String action, boolean mayBeBackend, String channel, boolean allowed) {
        List<PermissionGrant> grants = List.of(
                PermissionGrant.of("pubsub", List.of("read")), PermissionGrant.of("pubsub:chat.*", List.of(action)));
        EffectivePermissions permissions =
                EffectivePermissions.of(grants, "ann").guardedBy(NAMESPACES, mayBeBackend);

        assertThat(permissions.allows(
                        PermissionDomain.PUBSUB, Permission.READ, channel.getBytes(StandardCharsets.UTF_8)))
                .isEqualTo(allowed);
        assertThat(mayRead(permissions, channel + "*")).isEqualTo(allowed);
    }

    @Test
    void namespaceRestrictsNeitherKeysNorTheBackendOfAllChannels() {
        EffectivePermissions reader = granted("*", "read").guardedBy(NAMESPACES, /* mayBeBackend= */ true);
        EffectivePermissions backend =
                granted("pubsub", "read", "admin").guardedBy(NAMESPACES, /* mayBeBackend= */ true);

        assertThat(reader.allowsAll(PermissionDomain.KV, Permission.READ)).isTrue();
        assertThat(reader.allowsAll(PermissionDomain.PUBSUB, Permission.READ)).isFalse();
        assertThat(backend.allowsAll(PermissionDomain.PUBSUB, Permission.READ)).isTrue();
    }

    @Test
    void internalRoomsAreProtectedWithoutAnAuditRoom() {
        EffectivePermissions reader = granted("stream", "read").withInternalNamesProtected("");

        assertThat(reader.allows(
                        PermissionDomain.STREAM, Permission.READ, "{logs}:catalogue".getBytes(StandardCharsets.UTF_8)))
                .isFalse();
    }

    @Test
    void bytesAfterANameAreNotPartOfIt() {
        EffectivePermissions reader = granted("stream", "read").withInternalNamesProtected("audit");
        try (Arena arena = Arena.ofConfined()) {
            long request = arena.allocateFrom(EffectivePermissions.AUDIT_PREFIX).address();

            assertThat(reader.allows(PermissionDomain.STREAM, Permission.READ, request, "synap".length()))
                    .isTrue();
        }
    }

    @Test
    void upperBoundOfAnApiKeyIsItsOwner() {
        EffectivePermissions owner = granted("kv:a*", "read");

        assertThat(granted("kv", "read").intersectedWith(owner).upperBound()).isSameAs(owner);
        assertThat(owner.upperBound()).isSameAs(EffectivePermissions.ALL);
    }

    @Test
    void wildcardResourceIncludesReplayOnlyForAnAdministrator() {
        assertThat(granted("*", "write").allowsAny(PermissionDomain.REPLAY, Permission.WRITE))
                .isFalse();
        assertThat(granted("*", "write", "admin").allowsAny(PermissionDomain.REPLAY, Permission.WRITE))
                .isTrue();
    }

    @Test
    void splitGrantKeepsOnlyWhatEachRemainingDomainHas() {
        List<PermissionDomain> keys = List.of(PermissionDomain.KV);

        assertThat(PermissionGrant.of("*", List.of("inspect")).without(keys))
                .containsExactly(PermissionGrant.of("queue", List.of("inspect")));
        assertThat(PermissionGrant.of("*", List.of("admin")).without(keys))
                .extracting(PermissionGrant::resource)
                .contains("queue", "replay")
                .doesNotContain("kv", "sessions");
        assertThat(PermissionGrant.of("sessions", List.of("write")).without(keys))
                .hasSize(1);
    }

    private static Namespace namespace(String prefix, boolean subscribeHook) {
        return new Namespace(
                prefix,
                RoomSubscriptionContext.UNBOUNDED,
                Namespace.Presence.OFF,
                Namespace.Publishers.EVERYONE,
                subscribeHook,
                /* publishHook= */ false);
    }

    private static EffectivePermissions granted(String resource, String... actions) {
        return EffectivePermissions.of(List.of(PermissionGrant.of(resource, List.of(actions))), "ann");
    }

    private static boolean mayRead(EffectivePermissions permissions, String pattern) {
        try {
            permissions.requirePattern(
                    PermissionDomain.PUBSUB, Permission.READ, pattern.getBytes(StandardCharsets.UTF_8));
            return true;
        } catch (SynapException e) {
            return false;
        }
    }
}
