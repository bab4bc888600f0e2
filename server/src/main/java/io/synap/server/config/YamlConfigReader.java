package io.synap.server.config;

import io.synap.protocol.text.FilePaths;
import io.synap.protocol.text.NotTextException;
import io.synap.protocol.text.TextEncoding;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.parser.ParserImpl;
import org.yaml.snakeyaml.reader.StreamReader;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Reads a YAML file into a loader. It reads nodes instead of objects, because nodes have positions and duplicate keys.
 */
final class YamlConfigReader {
    private final Path file;
    private final SettingCatalogue catalogue;
    private final ConfigLoader loader;

    YamlConfigReader(Path file, SettingCatalogue catalogue, ConfigLoader loader) {
        this.file = file;
        this.catalogue = catalogue;
        this.loader = loader;
    }

    void read() {
        try (InputStream in = isStandardInput(file) ? System.in : Files.newInputStream(file)) {
            Node root = compose(TextEncoding.read(in.readAllBytes()));
            if (root instanceof MappingNode mapping) {
                readMapping(mapping, "");
            } else if (root != null && !isEmptyNode(root)) {
                loader.reportProblem(location(root), "expected settings, found " + textOf(root));
            }
        } catch (NoSuchFileException e) {
            loader.reportProblem(name(), "there is no such file");
        } catch (IOException e) {
            loader.reportProblem(name(), "the file cannot be read: " + FilePaths.reason(e));
        } catch (NotTextException e) {
            loader.reportProblem(location(e.line(), e.column()), e.getMessage() + "; save the file as UTF-8");
        } catch (MarkedYAMLException e) {
            loader.reportProblem(location(e.getProblemMark()), "malformed YAML: " + e.getProblem());
        } catch (YAMLException e) {
            loader.reportProblem(name(), "malformed YAML: " + e.getMessage());
        }
    }

    /**
     * Parses YAML into a node tree like {@code Yaml.compose}, but without loading SnakeYAML's object construction
     * classes.
     *
     * @return null if the text is only white space
     */
    static @Nullable Node compose(String text) {
        LoaderOptions options = new LoaderOptions();
        ParserImpl parser = new ParserImpl(new StreamReader(text), options);
        return new Composer(parser, new Resolver(), options).getSingleNode();
    }

    /** Whether a file with this name stands for the standard input. */
    static boolean isStandardInput(Path file) {
        return file.toString().equals("-");
    }

    private String name() {
        return isStandardInput(file) ? "standard input" : file.toString();
    }

    private void readMapping(MappingNode mapping, String prefix) {
        Map<String, Node> seen = new HashMap<>();
        for (NodeTuple entry : mapping.getValue()) {
            Node key = entry.getKeyNode();
            if (!(key instanceof ScalarNode name)) {
                loader.reportProblem(location(key), "expected the name of a setting, found " + textOf(key));
                continue;
            }
            String path = prefix + name.getValue();
            Node first = seen.putIfAbsent(name.getValue(), key);
            if (first != null) {
                int line = first.getStartMark().getLine() + 1;
                loader.reportProblem(location(key), path + ": is already set in line " + line);
            } else {
                readEntry(key, path, entry.getValueNode());
            }
        }
    }

    private void readEntry(Node key, String path, Node value) {
        SettingDefinition setting = catalogue.find(path);
        if (setting != null) {
            Node reportedNode = firstInvalidElement(setting, value).orElse(value);
            loader.accept(location(reportedNode), setting, value, textOf(reportedNode));
        } else if (!catalogue.isSection(path)) {
            loader.reportUnknown(location(key), path, catalogue.suggestPath(path));
        } else if (value instanceof MappingNode mapping) {
            readMapping(mapping, path + ".");
        } else if (!isEmptyNode(value)) {
            loader.reportProblem(location(value), path + ": expected a section with settings, found " + textOf(value));
        }
    }

    /** Returns the first invalid element, if the setting is a list. */
    private static Optional<Node> firstInvalidElement(SettingDefinition setting, Node value) {
        return setting.type() instanceof ListSettingType type && value instanceof SequenceNode list
                ? list.getValue().stream()
                        .filter(item -> !(item instanceof ScalarNode text
                                && type.element().matcher(text.getValue()).matches()))
                        .findFirst()
                : Optional.empty();
    }

    /** Whether the node has no value, as when all settings of a section are commented out. */
    private static boolean isEmptyNode(Node node) {
        return node.getTag().equals(Tag.NULL);
    }

    private static String textOf(Node node) {
        return switch (node) {
            case ScalarNode scalar -> scalar.getValue();
            case MappingNode _ -> "{…}";
            default -> "[…]";
        };
    }

    private String location(Node node) {
        return location(node.getStartMark());
    }

    private String location(Mark mark) {
        return location(mark.getLine() + 1L, mark.getColumn() + 1L);
    }

    private String location(long line, long column) {
        return name() + ":" + line + ":" + column;
    }
}
