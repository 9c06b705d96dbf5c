import { useData, withBase } from 'vitepress';
import { defineComponent, h, onMounted, ref, watch } from 'vue';

/** @type {Promise<typeof import('mermaid').default> | undefined} */
let library;
let renderCount = 0;

/** Loads the site's own copy of Mermaid, which is too large to load on pages without a diagram. */
function loadMermaid() {
  return (library ??= new Promise((resolve, reject) => {
    const script = document.createElement('script');
    script.src = withBase('/mermaid.min.js');
    script.onload = () => resolve(Reflect.get(window, 'mermaid'));
    script.onerror = reject;
    document.head.append(script);
  }));
}

/** Draws a diagram from its percent-encoded source, and shows that source until it is drawn. */
export const MermaidDiagram = defineComponent({
  props: { source: { type: String, required: true } },
  setup(props) {
    const { isDark } = useData();
    const source = decodeURIComponent(props.source);
    const svg = ref('');

    async function draw() {
      const mermaid = await loadMermaid();
      mermaid.initialize({
        startOnLoad: false,
        theme: isDark.value ? 'dark' : 'default',
        sequence: { mirrorActors: false, width: 110, actorMargin: 30, diagramMarginX: 8 },
      });
      svg.value = (await mermaid.render(`diagram-${renderCount++}`, source)).svg;
    }

    onMounted(draw);
    watch(isDark, draw);
    return () => (svg.value ? h('div', { class: 'diagram', innerHTML: svg.value }) : h('pre', { class: 'diagram' }, source));
  },
});
