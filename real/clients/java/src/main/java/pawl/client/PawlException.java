package pawl.client;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/** A failed call. */
public final class PawlException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final ErrorCode code;
    private final Certainty certainty;
    private final String detail;
    private final String idempotencyKey;
    private final long revision;
    private final boolean tookElse;

    PawlException(ErrorCode code, String detail) {
        this(code, detail, null);
    }

    PawlException(ErrorCode code, String detail, Throwable cause) {
        this(code, Certainty.DID_NOT_HAPPEN, detail, null, 0, false, cause);
    }

    private PawlException(ErrorCode code, Certainty certainty, String detail, String idempotencyKey, long revision,
                          boolean tookElse, Throwable cause) {
        super(code + ": " + detail + (certainty == Certainty.MAY_HAVE_HAPPENED ? " (it may have happened)" : ""),
            cause);
        this.code = code;
        this.certainty = certainty;
        this.detail = detail;
        this.idempotencyKey = idempotencyKey;
        this.revision = revision;
        this.tookElse = tookElse;
    }

    /** Null unless the body is an error of pawl. */
    static PawlException parse(JsonNode body) {
        if (!body.path("code").isTextual() || !body.path("certainty").isTextual()) {
            return null;
        }
        Certainty certainty = switch (body.path("certainty").asText()) {
            case "DID_NOT_HAPPEN" -> Certainty.DID_NOT_HAPPEN;
            case "HAPPENED" -> Certainty.HAPPENED;
            default -> Certainty.MAY_HAVE_HAPPENED;
        };
        return new PawlException(ErrorCode.named(body.path("code").asText()), certainty, body.path("detail").asText(),
            null, body.path("revision").asLong(), body.path("took_else").asBoolean(), null);
    }

    /** This attempt's failure as that of the whole call, with the caller's stack. `write` is null for a read. */
    PawlException ofCall(Write write) {
        Certainty overall = write != null && write.isUncertain() ? Certainty.MAY_HAVE_HAPPENED
            : certainty == Certainty.HAPPENED ? certainty : Certainty.DID_NOT_HAPPEN;
        return new PawlException(code, overall, detail, write == null ? null : write.key(), revision, tookElse,
            getCause());
    }

    public ErrorCode code() {
        return code;
    }

    public Certainty certainty() {
        return certainty;
    }

    /** The key with which to repeat a write. */
    public Optional<String> idempotencyKey() {
        return Optional.ofNullable(idempotencyKey);
    }

    /** With ALREADY_DONE, the write's revision. With COMPACTED, the earliest usable one. */
    public long revision() {
        return revision;
    }

    /** With ALREADY_DONE: the transaction ran its else branch. */
    public boolean tookElse() {
        return tookElse;
    }
}
