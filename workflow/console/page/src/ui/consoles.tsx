import type { JSX } from 'preact';
import type { Node } from '../api/types';
import { Text } from './text';

/** Returns the current view's URL on another node's console; null if it has no reachable one. */
function sameView(node: Node): string | null {
  const console = node.console ?? '';
  return /^https?:\/\//.test(console) ? console.replace(/\/$/, '') + '/' + location.hash : null;
}

/** Links to the current view on these nodes' consoles. Renders nothing if no node has one. */
export function Consoles({ nodes, before }: { nodes: Node[]; before: string }): JSX.Element | null {
  const found = nodes.filter(node => sameView(node) !== null);
  if (found.length === 0) {
    return null;
  }
  return (
    <>
      {before}
      {found.map((node, i) => (
        <span key={node.node}>
          {i > 0 && ', '}
          <a href={sameView(node)!}>
            <Text value={node.node} max={60} />
          </a>
        </span>
      ))}
    </>
  );
}
