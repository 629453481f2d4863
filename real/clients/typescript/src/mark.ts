import type * as grpc from "@grpc/grpc-js";

const HEADER = "pawl-mark";

/**
 * The greatest mark that any cluster has given a client. Every call sends it, and a cluster that a restored one has
 * replaced then refuses the call.
 */
export class LatestMark {
  #mark = "";

  addTo(metadata: grpc.Metadata): void {
    if (this.#mark) metadata.set(HEADER, this.#mark);
  }

  observe(metadata: grpc.Metadata): void {
    for (const mark of metadata.get(HEADER)) if (typeof mark === "string" && mark > this.#mark) this.#mark = mark;
  }
}
