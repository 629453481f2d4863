package pawl.client;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import pawl.client.api.ExecuteReply;
import pawl.client.api.ExecuteRequest;
import pawl.client.api.Step;
import pawl.client.api.StepResult;

/**
 * Carries an interactive transaction. It is normally in parts, and a node that has kept the transaction needs only the
 * position.
 */
final class Token {
    private final Function<Call, ObjectNode> sender;
    private final List<String> parts = new ArrayList<>();
    private String position = "";
    /** How many parts go with the position. It grows if a load balancer spreads the calls over the nodes. */
    private int overlap;
    private boolean isInParts;

    /** If `begun` is empty, the transaction begins with its first steps. */
    Token(Function<Call, ObjectNode> sender, String begun) {
        this.sender = sender;
        append(begun);
    }

    String whole() {
        return String.join("", parts);
    }

    /** Whether the commit can take the last sets. */
    boolean isInParts() {
        return isInParts;
    }

    List<StepResult> execute(List<Step> steps) {
        ExecuteReply reply = send(steps);
        isInParts = reply.getTransaction().isEmpty();
        position = reply.getPosition();
        if (!isInParts) {
            parts.clear();
        }
        append(isInParts ? reply.getPart() : reply.getTransaction());
        return reply.getResultsList();
    }

    private void append(String part) {
        if (!part.isEmpty()) {
            parts.add(part);
        }
    }

    private ExecuteReply send(List<Step> steps) {
        if (parts.isEmpty()) {
            return post(new ExecuteRequest().setBegin(true), steps);
        }
        if (!position.isEmpty()) {
            var request = new ExecuteRequest().setPosition(position)
                .setTransaction(String.join("", parts.subList(Math.max(0, parts.size() - overlap), parts.size())));
            position = "";
            ExecuteReply reply = post(request, steps);
            if (!reply.getNeedsToken()) {
                return reply;
            }
            overlap++;
        }
        return post(new ExecuteRequest().setTransaction(whole()), steps);
    }

    private ExecuteReply post(ExecuteRequest request, List<Step> steps) {
        steps.forEach(request::addSteps);
        return new ExecuteReply(sender.apply(new Call(request)));
    }
}
