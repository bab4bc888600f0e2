package io.synap.server.transport.resp.command;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.Permission;
import io.synap.server.control.account.AccountAuthenticator;
import io.synap.server.control.account.AccountWriter;
import io.synap.server.control.account.AccountWriter.Author;
import io.synap.server.control.account.User;
import io.synap.server.control.admin.ServerCommandDescriptors;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.transport.resp.AclLog;
import io.synap.server.transport.resp.RespBlockReasons;
import io.synap.server.transport.resp.RespCommandContext;
import io.synap.server.transport.resp.RespCommandHandler;
import io.synap.server.transport.resp.RespCommandTable;
import io.synap.server.transport.resp.SubcommandDispatcher;
import io.synap.server.transport.resp.SuspendedCommand;
import io.synap.server.transport.resp.codec.RespReplyEncoder;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Implements the ACL command, which shows and changes the server's users with Redis ACL rules. Confined to one event
 * loop.
 */
final class RespAclCommands {
    private static final String DEFAULT_USER = "default";
    private static final List<String> CATEGORIES = List.of("all", "read", "write", "admin", "dangerous");
    private static final int LOG_ENTRIES_DEFAULT = 10;
    private static final int GENPASS_BITS_DEFAULT = 256;
    private static final int GENPASS_BITS_MAX = 4096;
    private static final int BITS_PER_HEX_DIGIT = 4;

    private final AccountAuthenticator accounts;
    private final SecureRandom random = new SecureRandom();

    RespAclCommands(AccountAuthenticator accounts) {
        this.accounts = accounts;
    }

    /** Registers the subcommands with their Redis arity; a negative arity is a minimum. */
    void register(RespCommandTable table) {
        SubcommandDispatcher acl = new SubcommandDispatcher("ACL");
        acl.add("WHOAMI", 2, "Return the name of this connection's user.", RespAclCommands::whoAmI);
        acl.add("CAT", -2, "List categories, or the commands of one.", RespAclCommands::listCategories);
        acl.add("GENPASS", -2, "Return a random password.", this::generatePassword);
        acl.add("USERS", 2, "List the names of users.", AdminSubcommand.of(this::listUserNames));
        acl.add("LIST", 2, "List users with their rules.", AdminSubcommand.of(this::listUserRules));
        acl.add("GETUSER", 3, "Return the rules of a user.", AdminSubcommand.of(this::getUser));
        acl.add("SETUSER", -3, "Create or change a user.", asAdminWrite(this::setUser));
        acl.add("DELUSER", -3, "Remove users.", asAdminWrite(this::removeUsers));
        acl.add(
                "LOG",
                -2,
                "List the latest refusals, or RESET the list.",
                AdminSubcommand.of(RespAclCommands::showOrResetLog));
        acl.add(
                "SAVE",
                2,
                "Accepted; users are stored when they change.",
                AdminSubcommand.of(call -> call.reply().ok()));
        table.add(ServerCommandDescriptors.ACL, acl);
    }

    /**
     * Wraps an admin subcommand that writes, so that a replica refuses it. Access control cannot, because it does not
     * see subcommands.
     */
    private static RespCommandHandler asAdminWrite(RespCommandHandler handler) {
        return AdminSubcommand.of(call -> {
            call.access().requireCanLogWrite();
            handler.execute(call);
        });
    }

    private static void whoAmI(RespCommandContext call) {
        call.reply().bulk(call.connection().client().user());
    }

    private static void showOrResetLog(RespCommandContext call) {
        AclLog log = call.loop().shared().aclLog();
        if (call.count() > 3) {
            throw SubcommandDispatcher.wrongArguments(call, "ACL");
        }
        if (call.count() == 3 && call.is(2, "RESET")) {
            log.clear();
            call.reply().ok();
            return;
        }
        long count = call.count() == 3 ? Math.max(0, call.integer(2)) : LOG_ENTRIES_DEFAULT;
        log.write(call.reply(), count, call.loop().node().wallClock().millis());
    }

    private static void listCategories(RespCommandContext call) {
        if (call.count() > 3) {
            throw RespCommandContext.syntaxError();
        }
        List<String> names =
                call.count() == 2 ? CATEGORIES : commandsOf(call.text(2).toLowerCase(Locale.ROOT));
        call.reply().array(names.size());
        names.forEach(call.reply()::bulk);
    }

    private static List<String> commandsOf(String category) {
        if (!CATEGORIES.contains(category)) {
            throw RespCommandContext.error("Unknown category '" + category + "'");
        }
        return CommandCatalogue.ALL.stream()
                .filter(spec -> !spec.redisName().isEmpty() && isInCategory(spec, category))
                .map(spec -> spec.redisName().toLowerCase(Locale.ROOT))
                .toList();
    }

    private static boolean isInCategory(CommandSpec spec, String category) {
        return category.equals("all")
                || (category.equals("dangerous") && spec.isDangerous())
                || spec.requiredPermissions().stream()
                        .map(permission -> permission == Permission.CONFIGURE ? Permission.WRITE : permission)
                        .map(permission -> permission.isPartOfRead() ? Permission.READ : permission)
                        .anyMatch(permission -> permission.text().equals(category));
    }

    private void generatePassword(RespCommandContext call) {
        long bits = call.count() == 2 ? GENPASS_BITS_DEFAULT : call.integer(2);
        if (bits < 1 || bits > GENPASS_BITS_MAX) {
            throw RespCommandContext.error(
                    "ACL GENPASS argument must be the number of bits for the output password, a positive number"
                            + " up to " + GENPASS_BITS_MAX);
        }
        int digits = Math.toIntExact((bits + BITS_PER_HEX_DIGIT - 1) / BITS_PER_HEX_DIGIT);
        byte[] bytes = new byte[(digits + 1) / 2];
        random.nextBytes(bytes);
        call.reply().bulk(HexFormat.of().formatHex(bytes).substring(0, digits));
    }

    private List<User> sortedUsers() {
        return accounts.directory().users().stream()
                .sorted(Comparator.comparing(User::name))
                .toList();
    }

    /** Returns whether clients need no login. They then appear as Redis's {@code default} user. */
    private boolean isAuthDisabled() {
        return accounts.guest().isValid();
    }

    private void listUserNames(RespCommandContext call) {
        List<String> names = isAuthDisabled()
                ? List.of(DEFAULT_USER)
                : sortedUsers().stream().map(User::name).toList();
        call.reply().array(names.size());
        names.forEach(call.reply()::bulk);
    }

    private void listUserRules(RespCommandContext call) {
        List<String> lines = isAuthDisabled()
                ? List.of("user default on nopass ~* &* +@all")
                : sortedUsers().stream().map(this::formatAclListLine).toList();
        call.reply().array(lines.size());
        lines.forEach(call.reply()::bulk);
    }

    private String formatAclListLine(User user) {
        AclPermissions permissions = permissionsOf(user);
        Stream<String> rules = Stream.of(
                "user " + user.name(),
                user.enabled() ? "on" : "off",
                permissions.keyRules(),
                permissions.channels().isEmpty() ? "resetchannels" : permissions.channelRules(),
                permissions.commandRules(),
                permissions.otherGrants().isEmpty() ? "" : "(" + String.join(" ", permissions.otherRules()) + ")");
        return String.join(" ", rules.filter(rule -> !rule.isEmpty()).toList());
    }

    private AclPermissions permissionsOf(User user) {
        return AclPermissions.of(accounts.directory().grantsOf(user), user.keyRules());
    }

    private void getUser(RespCommandContext call) {
        String name = call.utf8(2);
        User user = accounts.directory().user(name);
        if (user != null) {
            writeUser(call.reply(), user.enabled(), !user.password().isEmpty(), permissionsOf(user), user.roles());
        } else if (isAuthDisabled() && name.equals(DEFAULT_USER)) {
            writeUser(
                    call.reply(),
                    /* enabled= */ true,
                    /* hasPassword= */ false,
                    AclPermissions.UNRESTRICTED,
                    List.of());
        } else {
            call.reply().nullArray();
        }
    }

    private void writeUser(
            RespReplyEncoder reply,
            boolean enabled,
            boolean hasPassword,
            AclPermissions permissions,
            List<String> roles) {
        reply.map(8);
        reply.bulk("flags");
        List<String> flags = new ArrayList<>(List.of(enabled ? "on" : "off"));
        if (!hasPassword && isAuthDisabled()) {
            flags.add("nopass");
        }
        reply.set(flags.size());
        flags.forEach(reply::simple);
        reply.bulk("passwords");
        // Redis shows hashes here; clients only count them.
        writeStringArray(reply, hasPassword ? List.of("(hidden)") : List.of());
        reply.field("commands", permissions.commandRules());
        reply.field("keys", permissions.keyRules());
        reply.field("channels", permissions.channelRules());
        reply.bulk("selectors");
        reply.array(0);
        reply.bulk("roles");
        writeStringArray(reply, roles);
        reply.bulk("grants");
        writeStringArray(reply, permissions.otherRules());
    }

    private static void writeStringArray(RespReplyEncoder reply, List<String> strings) {
        reply.array(strings.size());
        strings.forEach(reply::bulk);
    }

    private void setUser(RespCommandContext call) {
        String name = call.utf8(2);
        List<String> ruleTexts = new ArrayList<>();
        for (int i = 3; i < call.count(); i++) {
            ruleTexts.add(call.utf8(i));
        }
        // Parse once to validate the rules and get the passwords. They are parsed again below, against the user's state
        // at the time of the write.
        AclRuleParser rules =
                parseAndValidateRules(ruleTexts, accounts.directory().user(name));
        AccountWriter accountWriter = accounts.writer();
        Author author = author(call);
        CompletionStage<?> checked = rules.removedPassword()
                .<CompletionStage<?>>map(password -> accountWriter.verifyPassword(name, password))
                .orElse(CompletableFuture.completedStage(null));
        replyOnCompletion(
                call,
                checked.thenCompose(_ -> accountWriter.putUser(
                        author,
                        name,
                        rules.password().orElse(""),
                        user -> parseAndValidateRules(ruleTexts, user).applyTo(user))),
                (reply, _) -> reply.ok());
    }

    private AclRuleParser parseAndValidateRules(List<String> ruleTexts, @Nullable User existing) {
        AclRuleParser rules = existing == null
                ? new AclRuleParser(List.of(), List.of())
                : new AclRuleParser(accounts.directory().grantsOf(existing), existing.keyRules());
        ruleTexts.forEach(rules::applyRule);
        rules.validateCombination();
        return rules;
    }

    private static Author author(RespCommandContext call) {
        return Author.of(
                call.connection().client().identity(),
                call.connection().client().authState().host(),
                call.access().effects());
    }

    private void removeUsers(RespCommandContext call) {
        CompletionStage<Integer> removed = CompletableFuture.completedStage(0);
        Author author = author(call);
        // The client's own user is removed last, because that revokes its permission to remove the others.
        List<String> names = IntStream.range(2, call.count())
                .mapToObj(call::utf8)
                .sorted(Comparator.comparing(author.user()::equals))
                .toList();
        for (String name : names) {
            if (accounts.directory().user(name) != null) {
                removed = removed.thenCompose(
                        count -> accounts.writer().removeUser(author, name).thenApply(_ -> count + 1));
            }
        }
        replyOnCompletion(call, removed, RespReplyEncoder::integer);
    }

    /** Replies when an account change has completed. The connection executes nothing else in the meantime. */
    private static <T> void replyOnCompletion(
            RespCommandContext call, CompletionStage<T> change, BiConsumer<RespReplyEncoder, T> replyWriter) {
        SuspendedCommand suspension = call.connection().suspend();
        call.connection().blockReasons().add(RespBlockReasons.CHANGING_ACCOUNTS);
        suspension.completeAfter(change, replyWriter);
    }
}
