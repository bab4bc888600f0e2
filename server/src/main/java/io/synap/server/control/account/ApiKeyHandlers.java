package io.synap.server.control.account;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.AccountWriter.CreatedKey;
import io.synap.server.control.account.AccountWriter.NewKey;
import io.synap.server.core.dispatch.CommandCall;
import io.synap.server.core.dispatch.CommandRegistry;
import io.synap.server.core.dispatch.IntegerArguments;
import io.synap.server.core.limit.RetainedHeapLimit;
import io.synap.server.core.security.CidrRange;
import io.synap.server.core.security.PermissionGrant;
import io.synap.server.core.value.JsonObjectReader;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Handlers for API key commands. Users manage their own keys, and administrators manage all keys. Confined to one event
 * loop.
 */
public final class ApiKeyHandlers {
    private static final int NETWORKS_MAX = 1_000;
    /** A hundred years. */
    private static final long TTL_SECONDS_MAX = 100L * 365 * 24 * 60 * 60;

    private final AccountAuthenticator accounts;

    /** Adds the commands to the registry. */
    public ApiKeyHandlers(AccountAuthenticator accounts, CommandRegistry registry) {
        this.accounts = accounts;
        registry.add(AccountDescriptors.APIKEY_CREATE, this::create)
                .add(AccountDescriptors.APIKEY_LIST, this::list)
                .add(AccountDescriptors.APIKEY_REMOVE, this::remove);
    }

    private void create(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        JsonObjectReader fields = call.payload();
        String username = fields.textOrNull(AccountDescriptors.USERNAME);
        String owner = username == null ? caller.account() : username;
        caller.requireOwnerOrAdmin(owner);
        if (!caller.isAdministrator()) {
            // The size limit on records does not protect the heap, because a parsed key can be several times larger
            // than its record.
            RetainedHeapLimit.check();
        }
        NewKey request = new NewKey(
                fields.text(AccountDescriptors.NAME),
                owner,
                permissions(fields),
                fields.has(AccountDescriptors.ALLOWED_IPS)
                        ? fields.texts(AccountDescriptors.ALLOWED_IPS, NETWORKS_MAX).stream()
                                .map(CidrRange::of)
                                .toList()
                        : List.of(),
                ttlSeconds(fields));
        call.await(
                accounts.writer().createKey(caller.author(), request),
                created -> call.out().any(createdKeyResponse(created)));
    }

    /** Reads the key's grants. An explicit empty list is refused, because it would not restrict the key at all. */
    private static List<PermissionGrant> permissions(JsonObjectReader fields) {
        List<PermissionGrant> grants = GrantListJson.read(fields, AccountDescriptors.PERMISSIONS.name());
        if (grants.isEmpty() && fields.has(AccountDescriptors.PERMISSIONS)) {
            throw JsonObjectReader.invalid(
                    "'permissions' is empty; omit it for a key that may do what its owner may do");
        }
        return grants;
    }

    /** Reads the key's TTL; 0 if the key does not expire. */
    private static long ttlSeconds(JsonObjectReader fields) {
        if (!fields.has(AccountDescriptors.EXPIRES_IN_SECONDS)) {
            return 0;
        }
        return IntegerArguments.inRange(fields, AccountDescriptors.EXPIRES_IN_SECONDS, 0, TTL_SECONDS_MAX);
    }

    private static Map<String, Object> createdKeyResponse(CreatedKey created) {
        Map<String, Object> key = describe(created.key());
        key.put("key", created.secret());
        Map<String, Object> response = new LinkedHashMap<>();
        response.put("success", true);
        response.put("message", "API key created; its secret is not shown again");
        response.put("key", key);
        return response;
    }

    private void list(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        List<Map<String, Object>> keys = accounts.directory().keys().stream()
                .filter(key -> caller.isAdministrator() || key.user().equals(caller.account()))
                .filter(key -> caller.isAdministrator() || !key.user().isEmpty())
                .sorted(Comparator.comparingLong(ApiKey::createdMillis).thenComparing(ApiKey::id))
                .map(ApiKeyHandlers::describe)
                .toList();
        caller.respondWithList("keys", keys);
    }

    private static Map<String, Object> describe(ApiKey key) {
        Map<String, Object> described = new LinkedHashMap<>();
        described.put("id", key.id());
        described.put("name", key.name());
        described.put("username", key.user().isEmpty() ? null : key.user());
        described.put("permissions", GrantListJson.describe(key.grants()));
        described.put(
                "allowed_ips", key.networks().stream().map(CidrRange::toString).toList());
        described.put("enabled", true);
        described.put("created_at", formatTime(key.createdMillis()));
        described.put("expires_at", formatTime(key.expiresMillis()));
        return described;
    }

    private static @Nullable String formatTime(long millis) {
        return millis == 0 ? null : Instant.ofEpochMilli(millis).toString();
    }

    private void remove(CommandCall call) {
        AccountCallContext caller = new AccountCallContext(call);
        String id = caller.name(0, "id");
        ApiKey key = accounts.directory().key(id);
        if (key == null && !caller.isAdministrator()) {
            throw new SynapException(ErrorCode.NO_PERMISSION);
        }
        if (key != null) {
            caller.requireOwnerOrAdmin(key.user());
        }
        call.awaitAccounts(
                accounts.writer().removeKey(caller.author(), id),
                removed -> caller.respondWithMessage("API key revoked"));
    }
}
