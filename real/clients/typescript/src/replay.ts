import { isMessage, type Message } from "@bufbuild/protobuf";
import * as wire from "./wire.js";

const isMarked = (reply: unknown) =>
  (isMessage(reply, wire.NextReplySchema) || isMessage(reply, wire.ReserveReplySchema)) && reply.incarnationEnded;

/** The results of a response, each with a function that finds its step in the request. */
function resultsOf(reply: Message): [unknown, (request: Message) => unknown][] {
  if (isMessage(reply, wire.TxnReplySchema)) {
    return reply.results.map(({ result }, at) => [result.value, (request) => {
      const { steps, elseBranch } = request as wire.TxnRequest;
      return (reply.tookElse ? elseBranch?.steps : steps)?.[at]?.request.value;
    }]);
  }
  if (isMessage(reply, wire.TransactReplySchema)) {
    return reply.answers.map(({ result }, at) => [result.value, (request) => {
      const { calls, elseBranch } = request as wire.TransactRequest;
      return (reply.tookElse ? elseBranch?.calls : calls)?.[at]?.request.value;
    }]);
  }
  return [[reply, (request) => request]];
}

/** The names of the sequences that were deleted or altered since the stored numbers in `reply` were allocated. */
export function replayedSequences(reply: Message, decodeRequest: () => Message): string[] {
  return resultsOf(reply)
    .filter(([result]) => isMarked(result))
    .map(([, stepIn]) => (stepIn(decodeRequest()) as { name: string } | undefined)?.name ?? "");
}
