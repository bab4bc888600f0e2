package io.synap.monitoring.window;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.extension.command.ListQuerySchema;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The key of one request series. Immutable.
 *
 * @param route the template of the path
 */
public record EndpointKey(String project, String service, String method, String route) {
    /** The filters on series. */
    static final ListQuerySchema<EndpointKey> FIELDS =
            addFields(ListQuerySchema.of("project", EndpointKey::project), Function.identity());

    /** The series for the endpoints beyond a limit. No request has it, because each has a method. */
    static EndpointKey overflow(String project) {
        return new EndpointKey(project, "", "", "(other)");
    }

    static <T> ListQuerySchema<T> addFields(ListQuerySchema<T> schema, Function<T, EndpointKey> keyOf) {
        return schema.text("project", keyOf.andThen(EndpointKey::project))
                .text("service", keyOf.andThen(EndpointKey::service))
                .text("method", keyOf.andThen(EndpointKey::method))
                .text("endpoint", keyOf.andThen(EndpointKey::route))
                .searching("service", "method", "endpoint");
    }

    /**
     * The series that pass {@code search} and the filters among these arguments.
     *
     * @throws SynapException INVALID_ARGUMENT
     */
    public static Predicate<EndpointKey> filter(ObjectNode arguments) {
        return FIELDS.filter(arguments);
    }

    /** The same for the arguments of a list whose rows have further fields. */
    static Predicate<EndpointKey> filterIgnoringOtherFields(ObjectNode arguments) {
        ObjectNode endpointArguments = arguments.objectNode();
        arguments.forEachEntry((name, value) -> {
            if (isFilter(name)) {
                endpointArguments.set(name, value);
            }
        });
        return filter(endpointArguments);
    }

    static boolean isFilter(String argument) {
        return Set.of("search", "project", "service", "method", "endpoint").contains(argument.split("__", -1)[0]);
    }

    /** @param name {@code service}, {@code method} or {@code endpoint} */
    public String label(String name) {
        return FIELDS.textOf(name, this);
    }

    /** About the heap of its texts and of its id, which a list keeps. */
    int heapBytes() {
        return 2 * Character.BYTES * (project.length() + service.length() + route.length());
    }

    boolean isOverflow() {
        return method.isEmpty();
    }

    /** The length keeps the service apart from what follows, whatever it contains. */
    String id() {
        return project + " " + service.length() + ":" + service + " " + method + " " + route;
    }

    ObjectNode writeTo(ObjectNode json) {
        return json.put("project", project)
                .put("service", service.isEmpty() ? null : service)
                .put("method", isOverflow() ? null : method)
                .put("endpoint", route);
    }
}
