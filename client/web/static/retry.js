// During an upgrade, a proxy may pass the request for one of the page's files to a gateway of another build, which does not
// have it. The page then loads again, until it has one whole build. index.html contains this script, so it needs no request.
addEventListener('error', ({target}) => {
	if (target instanceof Element && target.matches('script, link[rel=stylesheet]')) setTimeout(() => location.reload(), 2000)
}, true)
