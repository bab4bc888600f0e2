package io.synap.server.transport.resp.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.synap.protocol.error.SynapException;
import io.synap.server.control.account.User;
import io.synap.server.core.security.PermissionGrant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class AclRuleParserTest {
    private static final User NEW = new User("ann", "", false, List.of(), List.of(), 0);

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        ~* &* +@all                   | *=read,write,configure,admin
        allkeys allchannels allcommands | *=read,write,configure,admin
        ~a:* +@read                   | kv:a:*=read queue:a:*=read stream:a:*=read
        ~a +@all -@admin -@read       | kv:a=write,configure queue:a=write,configure stream:a=write,configure
        %R~a %W~b +@read +@write      | kv:a=read queue:a=read stream:a=read kv:b=write,configure queue:b=write,configure stream:b=write,configure
        &news.* +@read                | pubsub:news.*=read
        +@admin                       | admin=read,write,configure,admin
        ~a +@read reset &b +@write    | pubsub:b=write,configure
        ~a +@read resetkeys &b        | pubsub:b=read
        on                            | ''
        ~a &b +@all nocommands        | ''
        &b +@all -@dangerous          | pubsub:b=read,write,configure *=-@dangerous
        ~* &* -@dangerous +@all       | *=read,write,configure,admin
        """)
    void redisAclRulesAreTranslatedToPerResourcePermissions(String rules, String grants) {
        User user = applied(NEW, rules);
        assertThat(String.join(
                        " ", user.grants().stream().map(AclRuleParserTest::text).toList()))
                .isEqualTo(grants);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "~* &* +@all",
                "~a:* ~b resetchannels -@all +@read",
                "%R~a %W~b resetchannels -@all +@read +@write",
                "%R~a resetchannels -@all +@read",
                "~a &b -@all +@read +@write +@admin",
                "~a resetchannels +@all",
                "&b -@all +@write",
                "~* &* -@all +@read +@write -@dangerous",
            })
    void formattedAclRulesParseBackToTheSameUser(String rules) {
        User user = applied(NEW, rules);
        AclPermissions permissions = AclPermissions.of(user.grants(), user.keyRules());
        String shown = String.join(
                " ",
                List.of(
                                permissions.keyRules(),
                                permissions.channels().isEmpty() ? "resetchannels" : permissions.channelRules(),
                                permissions.commandRules())
                        .stream()
                        .filter(rule -> !rule.isEmpty())
                        .toList());
        assertThat(shown.replace("-@all +@read +@write +@admin", "+@all"))
                .isEqualTo(rules.replace("-@all +@read +@write +@admin", "+@all"));
        assertThat(permissions.otherGrants()).isEmpty();
        assertThat(applied(NEW, shown).grants()).isEqualTo(user.grants());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "~a\tb",
                "nopass",
                "+get",
                "+@string",
                "+@dangerous",
                "~* +@all -@dangerous +@write",
                "%X~a",
                "%R",
                "%~a",
                "#0123",
                "(~a +@read)",
                "",
                "~a",
                "&b",
                "~a +@admin",
                "+@read",
                ">one-password >another-one",
                "resetpass >",
            })
    void unsupportedAclRulesAreRejected(String rules) {
        assertThatThrownBy(() -> applied(NEW, rules)).isInstanceOf(SynapException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"on", "~a +@read", ">long-password"})
    void setuserKeepsExistingPermissionsThatItsRulesDoNotMention(String rules) {
        PermissionGrant logs = PermissionGrant.of("logs:shop", List.of("read"));
        User user = new User("ann", "", false, List.of(), List.of(logs), 0);
        assertThat(applied(user, rules).grants()).contains(logs);
        assertThat(applied(user, "reset").grants()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"admin", "admin:*", "*"})
    void removingAdminCategoryRevokesAdminFromStoredGrants(String resource) {
        User user = NEW.withPermissions(List.of(), List.of(PermissionGrant.of(resource, List.of("admin"))));

        assertThat(applied(user, "~a +@read -@admin").grants())
                .noneMatch(grant -> grant.actions().contains("admin"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        kv:b        | write | ~a +@read +@write -@write | kv:a=read queue:a=read stream:a=read
        kv:b        | admin | ~a +@read -@write         | kv:b=read kv:a=read queue:a=read stream:a=read
        logs        | admin | &a +@read -@admin         | logs=read,write,configure pubsub:a=read
        cluster     | admin | &a +@read -@admin         | cluster=read,write,configure pubsub:a=read
        queue:b     | inspect | &a +@write -@read       | pubsub:a=write,configure
        stream      | read  | resetkeys &a +@read       | pubsub:a=read
        logs:b      | read  | resetkeys resetchannels   | logs:b=read
        *           | read  | resetkeys -@all &a +@read | pubsub:a=read
        *           | read  | resetkeys resetchannels   | admin=read cluster=read logs=read
        *           | write | resetkeys                 | pubsub=write admin=write cluster=write logs=write
        *           | inspect | resetchannels           | queue=inspect
        """)
    void removingACommandCategoryAlsoRevokesItFromPreviouslyGrantedPermissions(
            String resource, String action, String rules, String grants) {
        User user = NEW.withPermissions(List.of(), List.of(PermissionGrant.of(resource, List.of(action))));

        assertThat(applied(user, rules).grants().stream().map(AclRuleParserTest::text))
                .containsExactly(grants.split(" ", -1));
    }

    @Test
    void grantingReadCommandsAfterResetkeysGivesAccessToNoKeys() {
        User user = NEW.withPermissions(List.of(), List.of(PermissionGrant.of("kv:b", List.of("read"))));

        assertThat(applied(user, "resetkeys +@read").grants()).isEmpty();
    }

    @Test
    void resetchannelsRevokesAllChannelAccessEvenIfTheUserHasReadOnlyKeyPatterns() {
        User user = applied(NEW, "%R~a &b +@read +@write");

        assertThat(applied(user, "resetchannels").grants())
                .noneMatch(grant -> grant.resource().startsWith("pubsub"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"reset", "resetkeys", "resetkeys resetchannels", "resetpass resetkeys -@write"})
    void resettingAUsersOnlyKeyPatternLeavesTheUserWithoutPermissions(String rules) {
        assertThat(applied(applied(NEW, "~a +@read +@write"), rules).grants()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"+@write", "+@all"})
    void revokingAndRegrantingTheWriteCategoryRestoresAnAdminsOriginalPermissions(String rules) {
        User user = applied(NEW, "~* &* +@all");

        assertThat(applied(applied(user, "-@write"), rules).grants())
                .containsExactlyInAnyOrderElementsOf(user.grants());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        %R~a +@all -@dangerous    | ~b +@all -@dangerous
        %R~a &b +@read +@write    | +@write
        %R~a +@read               | %W~b +@write
        """)
    void setuserIsRejectedIfItCouldImplicitlyMakeAnExistingReadOnlyKeyPatternWritable(String first, String second) {
        User user = applied(NEW.withPermissions(List.of(), applied(NEW, first).grants()), "resetpass -@admin");

        assertThatThrownBy(() -> applied(user, second)).hasMessageContaining("~a");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        %R~a +@all             | %R~a +@all             | kv:a=read
        %R~a +@read +@write    | %R~a +@read +@write    | kv:a=read
        %R~a +@all -@dangerous | %R~a +@all -@dangerous | kv:a=read
        %R~a +@all             | ~b +@read              | kv:a=read kv:b=read
        %R~a +@all             | ~a +@write             | kv:a=read,write,configure
        %R~a +@all             | resetkeys ~b +@write   | kv:b=read,write,configure
        ~a +@read              | +@write                | kv:a=read,write,configure
        ~a +@read              | %R~a                   | kv:a=read
        """)
    void readOnlyKeyPatternStaysReadOnlyUnlessALaterSetuserRedefinesIt(String first, String second, String grants) {
        assertThat(applied(applied(NEW, first), second).grants().stream().map(AclRuleParserTest::text))
                .filteredOn(grant -> grant.startsWith("kv"))
                .containsExactly(grants.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
        %R~a +@read; +@write                         | kv:a=read
        %W~a +@write; +@read                         | kv:a=write,configure
        %R~a +@read +@write; ~b +@write              | kv:a=read kv:b=read,write,configure
        %R~a +@read; &b; +@all                       | kv:a=read
        %R~a ~b +@all; -@write; +@write              | kv:a=read kv:b=read,write,configure
        %R~a +@all -@dangerous; ~b +@all -@dangerous | kv:a=read kv:b=read,write,configure
        %R~a +@read; %W~a; +@write                   | kv:a=read,write,configure
        %R~a %W~a +@read; +@write                    | kv:a=read,write,configure
        ~a +@read; %R~a; +@write                     | kv:a=read,write,configure
        ~a +@read; %W~b +@write                      | kv:a=read,write,configure kv:b=write,configure
        %R~a +@read; resetkeys ~a; +@write           | kv:a=read,write,configure
        """)
    void addingACommandCategoryDoesNotWidenReadOnlyOrWriteOnlyKeyPatterns(String changes, String grants) {
        User user = NEW;
        for (String rules : changes.split(";", -1)) {
            user = applied(user, rules);
        }

        assertThat(user.grants().stream().map(AclRuleParserTest::text))
                .filteredOn(grant -> grant.startsWith("kv"))
                .containsExactly(grants.split(" ", -1));
    }

    @ParameterizedTest
    @CsvSource({"+@write, 'kv:a=read,write,configure'", "%R~a +@write, kv:a=read"})
    void addedCommandCategoryAppliesToAnExistingKeyPatternUnlessSetuserRedefinesThePattern(String rules, String grant) {
        User user = NEW.withPermissions(List.of(), applied(NEW, "~a +@read").grants());

        assertThat(applied(user, rules).grants().stream().map(AclRuleParserTest::text))
                .contains(grant);
    }

    @Test
    void setuserDoesNotRestoreWriteAccessThatWasRevokedThroughAnotherApi() {
        User user = applied(NEW, "~a ~b +@read +@write")
                .withPermissions(
                        List.of(), applied(NEW, "%R~a ~b +@read +@write").grants());

        assertThat(applied(user, "&c").grants().stream().map(AclRuleParserTest::text))
                .contains("kv:a=read");
    }

    @Test
    void removingTheAdminCategoryLeavesPerChannelPermissionsUnchanged() {
        List<PermissionGrant> grants = List.of(
                PermissionGrant.of("pubsub:news", List.of("read")),
                PermissionGrant.of("pubsub:chat", List.of("read", "write", "configure")));

        assertThat(applied(NEW.withPermissions(List.of(), grants), "-@admin").grants())
                .containsExactlyInAnyOrderElementsOf(grants);
    }

    @Test
    void aclRulesThatAddAndThenRemoveAPasswordLeaveTheUserWithoutAPassword() {
        AclRuleParser rules = new AclRuleParser(List.of(), List.of());
        rules.applyRule(">long-password");
        rules.applyRule("<long-password");

        assertThat(rules.password()).isEmpty();
        assertThat(rules.applyTo(NEW.withPassword("hash")).password()).isEmpty();
    }

    private static User applied(User user, String words) {
        AclRuleParser rules = new AclRuleParser(user.grants(), user.keyRules());
        for (String word : words.strip().split(" ", -1)) {
            rules.applyRule(word);
        }
        rules.validateCombination();
        return rules.applyTo(user);
    }

    private static String text(PermissionGrant grant) {
        return grant.resource() + "=" + String.join(",", grant.actions());
    }
}
