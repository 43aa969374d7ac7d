// Reads the debug information of a component.
import type { LeftOut, Statement } from '../api';

export type Body = (Statement | LeftOut)[];

export function attribute(body: Body, name: string): unknown {
  for (const one of body)
    if ('type' in one && one.type === 'attr' && one.name === name && 'value' in one.value)
      return one.value.value;
  return undefined;
}

/** Returns the bodies of the blocks with this name, or of all blocks. */
export function blocks(body: Body, name?: string): Body[] {
  return body.flatMap((one) =>
    'type' in one && one.type === 'block' && one.name === (name ?? one.name) ? [one.body] : [],
  );
}
