package pawl.client.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.function.Function;

/** A message that can be executed, and whose reply is an R. */
public abstract class Request<R extends Message> extends Message {
    /** How a request is sent. `step` is its field in a Step, and is empty if a transaction cannot contain it. */
    public record Route<R>(String http, boolean writes, String step, Function<ObjectNode, R> reply) {}

    Request(ObjectNode json) {
        super(json);
    }

    public abstract Route<R> route();

    /** This request as a step of a transaction. */
    public final Step toStep() {
        if (route().step().isEmpty()) {
            throw new IllegalArgumentException(getClass().getSimpleName() + " cannot be a step of a transaction");
        }
        var step = new Step();
        step.json().set(route().step(), json().deepCopy());
        return step;
    }

    /** Reads the result of {@link #toStep()}. */
    public final R replyIn(StepResult result) {
        ObjectNode reply = toObject(result.json().elements().next());
        // A step reports every allocation as a range.
        if (this instanceof NextRequest) {
            reply = reply.deepCopy().set("value", reply.path("first"));
        }
        return route().reply().apply(reply);
    }
}
