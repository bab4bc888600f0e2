package io.synap.server.core.profile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.util.List;
import org.junit.jupiter.api.Test;

class ProfileCallTreeTest {
    @Test
    void recursiveFrameCountsOnceInTheTotal() {
        ProfileCallTree tree = new ProfileCallTree(100);
        tree.add("main", List.of("a", "b", "a"), 3);
        tree.add("main", List.of("a", "b"), 5);
        assertThat(tree.costliest(5))
                .extracting(each -> each.name, each -> each.self, each -> each.total)
                .containsExactly(tuple("b", 5L, 8L), tuple("a", 3L, 8L));
        assertThat(tree.collapsed(1000)).isEqualTo("main;a;b 5\nmain;a;b;a 3\n");
    }

    @Test
    void fullCallTreeCountsSamplesOfFurtherMethodsUnderAPlaceholderFrame() {
        ProfileCallTree tree = new ProfileCallTree(4);
        tree.add("main", List.of("a", "heavy"), 100);
        for (int i = 0; i < 10; i++) {
            tree.add("main", List.of("a", "a.rather.long.name" + i), 1);
        }
        assertThat(tree.collapsed(1000))
                .isEqualTo("main;a;[omitted] 9\nmain;a;a.rather.long.name0 1\nmain;a;heavy 100\n");
        assertThat(tree.collapsed(40)).isEqualTo("main;a;heavy 100\nmain;a;[omitted] 10\n");
    }

    @Test
    void threadNamesAreEscapedInFlameGraphAndCollapsedOutput() {
        ProfileCallTree tree = new ProfileCallTree(100);
        tree.add("</script><b>;\n", List.of("a"), 1);
        assertThat(FlameGraph.page(JsonNodeFactory.instance.objectNode(), tree))
                .contains("\\u003c/script>")
                .doesNotContain("<b>");
        assertThat(tree.collapsed(1000)).isEqualTo("</script><b>: ;a 1\n");
    }

    @Test
    void jvmArrayDescriptorsAreShownInJavaSourceSyntax() {
        assertThat(RecordedProfile.typeName("[[B")).isEqualTo("byte[][]");
        assertThat(RecordedProfile.typeName("[Ljava.lang.String;")).isEqualTo("java.lang.String[]");
    }
}
