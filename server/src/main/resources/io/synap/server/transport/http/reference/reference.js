// Shows the OpenAPI document in Swagger UI. The build adds the files of Swagger UI to this folder.
const HIDDEN = 'Other paths';

async function show() {
  const response = await fetch('/openapi.json');
  if (!response.ok) throw new Error(`the server has answered ${response.status}`);
  const spec = await response.json();
  spec.tags = spec.tags.filter((tag) => tag.name !== HIDDEN);
  for (const item of Object.values(spec.paths)) {
    for (const [method, operation] of Object.entries(item)) {
      if (operation.tags.includes(HIDDEN)) delete item[method];
    }
  }
  spec.externalDocs = { url: '/openapi.json', description: 'The whole document: /openapi.json' };
  SwaggerUIBundle({
    spec,
    dom_id: '#reference',
    deepLinking: true,
    docExpansion: 'none',
    defaultModelsExpandDepth: 0,
    validatorUrl: null,
  });
}

show().catch((error) => {
  document.getElementById('reference').textContent = `The document cannot be loaded: ${error.message}`;
});
